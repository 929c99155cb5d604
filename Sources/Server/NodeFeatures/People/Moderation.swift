package import ChatEngine
import ChatModel
package import NodeCore
package import Platform
import Routing
import Session
import WireProtocol

/// Takes users' reports, and does what operators ask about them and in other people's groups.
package struct Moderation: Feature {
    private static let noReport = ServiceError(.notFound, "no open report has this id")

    private let shards: Shards
    private let names: Names
    private let quotas: Quotas
    private let random: any RandomSource

    package init(shards: Shards, names: Names, quotas: Quotas, random: any RandomSource) {
        (self.shards, self.names, self.quotas, self.random) = (shards, names, quotas, random)
    }

    /// Handles ``ModerationCalls``.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.plan(ModerationCalls.createReport, limit: quotas.reportRefusal, file)
        routes.read(ModerationCalls.listReports) { try $1.reports.reports($0.input) }
        routes.read(ModerationCalls.showReport) {
            try $1.reports.reportView($0.input).or(Self.noReport)
        }
        routes.plan(ModerationCalls.closeReport) { call, _ in
            .change([.server(.closeReport(call.input))])
        }
        routes.plan(ModerationCalls.eraseReportedMessage, eraseReported)
        routes.plan(ModerationCalls.addOwner, nameOwner)
    }

    private func file(_ call: Call<Report>, _ queries: Queries) throws -> Plan<Void> {
        var report = call.input
        report.reporter = call.user
        guard try queries.user(report.user, asker: report.reporter) != nil else {
            throw ServiceError.noUser
        }
        report.copy = try queries.reports.copy(for: report)
        let id = ReportID(high: shards.wallMs, low: random.word())
        return .change([.server(.report(id, report))])
    }

    /// The uploader's links end first: after the erasure, a crash would leave them valid.
    private func eraseReported(_ call: Call<ReportID>, _ queries: Queries) throws -> Plan<Void> {
        let report = try queries.reports.report(call.input).or(Self.noReport)
        guard let conversation = report.conversation else {
            throw ServiceError(.conflict, "this report is about a person, not a message")
        }
        let commands =
            try queries.reports.uploads(for: report).map { Command.blob(.retireBlob($0)) }
            + [.people(.eraseReported(conversation, report.seq, of: report.user))]
        return .run { answer in
            shards.propose(inTurn: commands, orRefuse: answer) { answer(.success(())) }
        }
    }

    private func nameOwner(_ call: Call<(ConversationID, String)>, _ queries: Queries) throws
        -> Plan<Void>
    {
        let (group, name) = call.input
        let user = try queries.user(named: name, names).id
        guard try queries.isActive(user) else {
            throw ServiceError(.conflict, "this account cannot sign in: name another owner")
        }
        if try queries.account(user).isRestricted {
            throw ServiceError(.conflict, "this account is restricted: name another owner")
        }
        return .change([.nameOwner(group, user)])
    }
}
