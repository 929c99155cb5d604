import ChatModel
import LSMTree

/// Reports, in the meta shard. The copy of a reported text goes when its report is closed, or when
/// its time is over.
struct ReportRules: Rules {
    let applier: Applier

    func file(_ report: Report, as id: ReportID) throws {
        var report = report
        report.copy?.endMs = innerMs &+ Report.Copy.lifeMs
        if let endMs = report.copy?.endMs {
            if try ReportRules.report(rows, id) != nil { return }
            applier.set(ShardTable.reportCopies.key(at: endMs, id.bytes), true)
        }
        rows.put(.meta, ShardTable.reports.key(id.bytes), report)
    }

    func close(_ id: ReportID) throws {
        if let copy = try ReportRules.report(rows, id)?.copy { forget(copy, of: id) }
        rows.delete(.meta, ShardTable.reports.key(id.bytes))
    }

    /// Takes the first copies whose time is over out of their reports, which stay open.
    func expireCopies() throws {
        let due: [TableRow<Report>] = try rows.rows(
            from: ShardTable.reportCopies.key(), to: ShardTable.reportCopies.key(at: innerMs),
            limit: 100)
        for row in due {
            rows.delete(.meta, row.key)
            try expireCopy(of: row.id)
        }
    }

    func expireCopy(of id: ReportID) throws {
        guard var report = try ReportRules.report(rows, id), let copy = report.copy else { return }
        forget(copy, of: id)
        report.copy = nil
        rows.put(.meta, ShardTable.reports.key(id.bytes), report)
    }

    private func forget(_ copy: Report.Copy, of id: ReportID) {
        applier.set(ShardTable.reportCopies.key(at: copy.endMs, id.bytes), false)
        applier.events.append(.erasure)
    }

    static func report(_ view: some RowView, _ id: ReportID) throws -> Report? {
        try view.row(.meta, ShardTable.reports.key(id.bytes))
    }
}
