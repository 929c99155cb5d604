package import ChatModel

/// Reports, and what operators do in other people's groups.
package enum ModerationCalls {
    /// The handler fills in the reporter.
    package static let createReport = Endpoint<Report, Void>(
        .post, "/v1/reports", .user, id: "createReport", takes: newReport, gives: .noContent
    ).audited("report made")

    package static let listReports = Endpoint<Listing, ListView<ReportView>>(
        .get, "/admin/reports", .operators, id: "listReports",
        takes: InQuery.paging, gives: .list(\WireReports.reports, of: report))

    package static let showReport = Endpoint<ReportID, ReportView>(
        .get, "/admin/reports/:report", .operators, id: "showReport",
        takes: InPath.id("report"), gives: .ok(report))

    package static let closeReport = Endpoint<ReportID, Void>(
        .delete, "/admin/reports/:report", .operators, id: "closeReport",
        takes: InPath.id("report"), gives: .noContent
    ).audited { "close report \($0)" }

    /// The report stays open.
    package static let eraseReportedMessage = Endpoint<ReportID, Void>(
        .delete, "/admin/reports/:report/message", .operators, id: "eraseReportedMessage",
        takes: InPath.id("report"), gives: .noContent, or: [.gone]
    ).audited { "erase the message of report \($0)" }

    package static let addOwner = Endpoint<(ConversationID, String), Void>(
        .put, "/admin/conversations/:conversation/owners/:name", .operatorToken, id: "addOwner",
        takes: .all(InPath.conversation, InPath.name), gives: .noContent
    ).audited { group, name in "make \(AuditLine.account(name)) an owner of group \(group)" }

    private static let newReport = InBody.message(WireNewReport.self, ifEmpty: .blank) {
        wire, request in
        let bytesMax = request.limits.textBytes
        var report = Report(
            reporter: .server, user: try FieldReader.identifier(wire.user, "user"),
            reason: try FieldReader.text(wire.reason, "reason", max: bytesMax))
        if !wire.conversation.isEmpty || wire.seq > 0 {
            report.conversation = try FieldReader.identifier(wire.conversation, "conversation")
            report.seq = try FieldReader.sequence(wire.seq, "seq")
        }
        let quote = try FieldReader.text(wire.text, "text", max: bytesMax)
        if !quote.isEmpty { report.copy = Report.Copy(text: quote, isQuoted: true) }
        return report
    }

    private static let report = WireForm<ReportView, WireReport> { view, wire, request in
        let writer = request.writer
        (wire.id, wire.reason, wire.atMs) = (view.id.description, view.reason, view.id.high)
        (wire.by, wire.user) = (writer.user(view.reporter), writer.user(view.user))
        if let entry = view.entry { wire.entry = writer.entry(entry) }
        if let copy = view.copy { (wire.text, wire.quoted) = (copy.text, copy.isQuoted) }
        (wire.group, wire.threadWords) = (view.group, view.threadWords)
    } read: { wire in
        var view = ReportView(
            id: try FieldReader.identifier(wire.id, "id"), reporter: try WireViews.user(wire.by),
            user: try WireViews.user(wire.user), reason: wire.reason,
            entry: wire.hasEntry ? try WireViews.entry(wire.entry) : nil,
            copy: wire.text.isEmpty ? nil : Report.Copy(text: wire.text, isQuoted: wire.quoted))
        (view.group, view.threadWords) = (wire.group, wire.threadWords)
        return view
    }
}

extension WireReports: WireListPage {}
