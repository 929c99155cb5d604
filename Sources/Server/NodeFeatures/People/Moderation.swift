import ChatEngine
import ChatModel
import NodeCore

/// Plans what operators do about reports, and in other people's groups.
struct Moderation: Sendable {
    private static let noReport = ServiceError(.notFound, "no open report has this id")

    private let shards: Shards

    init(shards: Shards) { self.shards = shards }

    func show(_ id: ReportID, _ queries: Queries) throws -> Plan {
        guard let report = try queries.reportView(id) else { throw Self.noReport }
        return .answer(.report(report))
    }

    /// The uploader's links end first: after the erasure, a crash would leave them valid.
    func eraseReported(_ id: ReportID, _ queries: Queries) throws -> Plan {
        guard let report = try queries.report(id) else { throw Self.noReport }
        guard let conversation = report.conversation else {
            throw ServiceError(.conflict, "this report is about a person, not a message")
        }
        let commands =
            try queries.uploads(for: report).map(Command.retireBlob)
            + [.people(.eraseReported(conversation, report.seq, of: report.user))]
        return .run { [shards] answer in
            shards.propose(inTurn: commands, orRefuse: answer) { answer(.success(.done)) }
        }
    }

    func nameOwner(_ user: UserID, of group: ConversationID, _ queries: Queries) throws -> Plan {
        guard try queries.isActive(user) else {
            throw ServiceError(.conflict, "this account cannot sign in: name another owner")
        }
        if try queries.account(user).isRestricted {
            throw ServiceError(.conflict, "this account is restricted: name another owner")
        }
        return .change([.nameOwner(group, user)])
    }
}
