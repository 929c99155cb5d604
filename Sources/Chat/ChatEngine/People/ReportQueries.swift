package import ChatModel
import LSMTree

/// What users have reported to the operators.
package struct ReportQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// The open reports, oldest first.
    package func reports(_ listing: Listing) throws -> ListView<ReportView> {
        try chat.list(.reports, listing) { try reportView($0.id) }
    }

    /// An open report as it is stored.
    package func report(_ id: ReportID) throws -> Report? { try ReportRules.report(view, id) }

    /// How many reports are open, up to 1,000.
    package func openReportCount() throws -> Int {
        let found: [TableRow<Report>] = try view.rows(of: .reports, limit: 1_000)
        return found.count
    }

    /// Whether the time of a reported text's copy is over.
    package func hasDueReportCopies() throws -> Bool {
        let stamp: StampRow? = try view.row(.meta, KeySchema.stamp(shard: 0))
        let due: [ReportID] = try view.due(.reportCopies, before: stamp?.innerMs ?? 0, limit: 1)
        return !due.isEmpty
    }

    /// What a new report keeps of its message. The reporter's own quote counts only where the
    /// server cannot read. A tombstone does not say whether its message was encrypted.
    ///
    /// - Throws: ``ServiceError`` if the report names no such message.
    package func copy(for report: Report) throws -> Report.Copy? {
        guard report.conversation != nil else { return nil }
        guard case .message(let message) = try message(of: report)?.body else {
            throw ServiceError(.notFound, field: "seq", "no such message of this user")
        }
        let content = message.content
        guard !content.isEncrypted, !message.isErased else { return report.copy }
        let lines = Self.lines(of: content)
        return lines.isEmpty
            ? nil : Report.Copy(text: lines.joined(separator: "\n"), isQuoted: false)
    }

    private static func lines(of content: MessageContent) -> [String] {
        ([content.text] + content.media.map { "📎 \($0.name)" }).filter { !$0.isEmpty }
    }

    /// An open report as operators see it.
    package func reportView(_ id: ReportID) throws -> ReportView? {
        guard let report = try report(id), let reporter = try chat.user(report.reporter),
            let user = try chat.user(report.user)
        else { return nil }
        var shown = ReportView(
            id: id, reporter: reporter, user: user, reason: report.reason,
            entry: try message(of: report), copy: report.copy)
        guard let entry = shown.entry else { return shown }
        shown.group = try chat.conversation(entry.conversation, asker: reporter.id)?.title ?? ""
        if case .message(let root) = try chat.root(of: entry, asker: reporter.id)?.body {
            // Nobody has reported the root, so operators get no more of it than names the thread.
            let line = Self.lines(of: root.content).joined(separator: " ")
            shown.threadWords =
                root.content.isEncrypted ? "" : line.prefix(40) + (line.count > 40 ? "…" : "")
        }
        return shown
    }

    /// The files that the reported user uploaded for the reported message.
    package func uploads(for report: Report) throws -> [BlobID] {
        guard
            let entry = try report.conversation.flatMap({ try view.entry($0, report.seq) })?.entry,
            entry.from == report.user
        else { return [] }
        return try chat.blobs.uploads(for: entry)
    }

    /// The reported message, if the reporter may read it and the reported user wrote it.
    package func message(of report: Report) throws -> Entry? {
        guard let conversation = report.conversation,
            let entry = try chat.page(
                of: conversation, asker: report.reporter, anchor: .around(report.seq), limit: 1)?
                .entries.first,
            entry.seq == report.seq, entry.from == report.user, case .message = entry.body
        else { return nil }
        return entry
    }
}
