import Bytes
import LSMTree
import SortedTable

extension Report {
    /// A space report; with `text`, titles and user names stand beside the identifiers, and the
    /// library's prefixes are text.
    func add(_ tally: inout SpaceTally, text: ChatText?) {
        tally.complete()
        for (name, share) in tally.lines {
            let shown = text.map {
                name.isOfLibrary ? StoreText.describe(name.partition ?? []) : $0.named(name.text)
            }
            add("space", name.text, share, tally.dead, shownAs: shown)
        }
        if tally.rest.count > 0 {
            add("rest", "\(tally.rest.count) others", tally.rest.share, tally.dead)
        }
        add("total", "total", tally.total, tally.dead)
    }

    private func add(
        _ kind: String, _ name: String, _ share: SpaceTally.Share, _ dead: SpaceTally.Dead,
        shownAs text: String? = nil
    ) {
        let deadBytes = dead == .unknown ? nil : UInt64(share.deadBytes.rounded())
        let deadRows = dead == .counted ? share.deadRows : nil
        let deadWords = deadBytes.map { "\(dead == .estimated ? "about " : "")\($0) dead, " } ?? ""
        let table = UInt64(share.tableBytes.rounded())
        let overhead = UInt64(share.overheadBytes.rounded())
        var log = share.logRows > 0 ? "; \(share.logRows) rows only in the log" : ""
        if share.unsureRows > 0 { log += ", \(share.unsureRows) may not be committed" }
        add(
            kind,
            "  \(text ?? name): \(table) bytes on disk (\(deadWords)\(overhead) overhead), "
                + "keys \(share.keyBytes), values \(share.valueBytes), \(share.rows) rows, "
                + "\(share.deletes) deletes, \(share.rangeDeletes) range deletes\(log)",
            [
                "name": name, "tableBytes": table, "overheadBytes": overhead,
                "keyBytes": share.keyBytes, "valueBytes": share.valueBytes, "rows": share.rows,
                "deletes": share.deletes, "rangeDeletes": share.rangeDeletes,
                "logRows": share.logRows, "logBytes": share.logBytes,
                "unsureRows": share.unsureRows, "deadBytes": deadBytes, "deadRows": deadRows,
                "text": text,
            ])
    }
}

extension TableInspector {
    /// `sst space`: the bytes of all tables under a path.
    func space(_ path: String, by grouping: SpaceGrouping, depth: Int = 1, top: Int) throws {
        if grouping == .level { throw UsageMistake("levels are the manifest's: use db space") }
        var tally = SpaceTally(grouping, depth: depth, top: top)
        var tables: [(path: String, first: ArraySlice<UInt8>)] = []
        try each(path) { tables.append(($0, $1.firstUserKey)) }
        tables.sort { $0.first.lexicographicallyPrecedes($1.first) }
        for (path, _) in tables.showingProgress("counting rows") {
            try report.guarding(path) { try tally.add(open(path), keys: keys) }
        }
        report.add(&tally, text: keys.text)
    }
}

extension ManifestInspector {
    /// `db space`: the bytes of the tables that the manifest lists, and the rows of the log.
    func space(_ path: String, by grouping: SpaceGrouping, depth: Int = 1, top: Int) throws {
        try each(path) { manifest in
            guard let shape = try shape(manifest) else { return }
            let tree = manifest.directory
            report.add("tree", "\(tree):", ["directory": tree])
            var tally = SpaceTally(grouping, depth: depth, top: top)
            let log = try replay(beside: manifest)
            log?.forEachRow { tally.add($0, isCommitted: $1.isCommitted, keys: keys) }
            let finder = DeadRowFinder(shape.tables, log: log) { try tables.open($0, in: tree) }
            for listed in shape.tables.byFirstKey.showingProgress("counting rows") {
                try report.guarding(tree + "/" + TableName.make(listed.summary.fileID)) {
                    try tally.add(
                        tables.open(listed.summary, in: tree), listed: listed, finder: finder,
                        keys: keys)
                }
            }
            if !grouping.readsRows, (try? places.currentManifest(in: tree))?.id == manifest.id,
                let garbage = places.garbage(ofTree: tree)
            {
                tally.add(garbage)
                report.note("dead bytes are estimated: --by prefix counts them")
            }
            report.add(&tally, text: keys.text)
        }
    }
}
