import Bytes
import LSMTree
import SortedTable

/// What a run of manifest edits did.
struct EditSummary: Equatable {
    /// Edits of the run.
    var edits = 0
    /// Edits with a state: cuts of the memtable, and ingests.
    var cuts = 0
    /// Tables that they brought.
    var flushedTables = 0
    var flushedBytes: UInt64 = 0
    var merges = 0
    var mergeInputBytes: UInt64 = 0
    var mergeOutputBytes: UInt64 = 0
    var moves = 0
    var movedBytes: UInt64 = 0
    var drops = 0
    var droppedBytes: UInt64 = 0

    /// Bytes written for each byte that came from memory; nil when none came.
    var writeAmplification: Double? {
        flushedBytes == 0
            ? nil : Double(flushedBytes + mergeOutputBytes) / Double(flushedBytes)
    }

    /// Counts an edit; `sizes` has the bytes of listed tables.
    mutating func count(_ edit: ManifestEdit, _ sizes: [UInt64: UInt64]) {
        edits += 1
        let removed = Set(edit.removals.map(\.fileID))
        let added = Set(edit.additions.map(\.summary.fileID))
        let addedBytes = edit.additions.reduce(0) { $0 + $1.summary.bytes }
        let removedBytes = edit.removals.reduce(0) { $0 + (sizes[$1.fileID] ?? 0) }
        if edit.state != nil {
            cuts += 1
            flushedTables += added.count
            flushedBytes += addedBytes
        } else if !removed.isEmpty, removed == added {
            moves += 1
            movedBytes += addedBytes
        } else if !removed.isEmpty, added.isEmpty {
            drops += 1
            droppedBytes += removedBytes
        } else {
            merges += 1
            mergeInputBytes += removedBytes
            mergeOutputBytes += addedBytes
        }
    }
}

extension ManifestInspector {
    /// `manifest summarize`: what the edits did, in runs of `every` edits. Records have no time, so
    /// runs are counted in edits. A merge whose rows were all hidden writes nothing and counts as a
    /// drop.
    func summarize(_ path: String, every: Int) throws {
        try each(path) { manifest in
            report.addHeading(file: manifest.path)
            var sizes: [UInt64: UInt64] = [:]
            var run = EditSummary()
            var runStart: UInt64?
            var total = EditSummary()
            func endRun(at end: UInt64) {
                guard let start = runStart else { return }
                add("run", "records \(start)…\(end)", run, start...max(start, end))
                run = EditSummary()
                runStart = nil
            }
            var last: UInt64 = 0
            try manifest.read { offset, edit in
                if !edit.isOpening {
                    if run.edits == every { endRun(at: last) }
                    runStart = runStart ?? offset
                    run.count(edit, sizes)
                    total.count(edit, sizes)
                    last = offset
                }
                for removal in edit.removals { sizes[removal.fileID] = nil }
                for addition in edit.additions {
                    sizes[addition.summary.fileID] = addition.summary.bytes
                }
            }
            endRun(at: last)
            add("total", "total", total, nil)
        }
    }

    private func add(
        _ kind: String, _ label: String, _ summary: EditSummary, _ range: ClosedRange<UInt64>?
    ) {
        let amplification = summary.writeAmplification
        report.add(
            kind,
            "  \(label): \(summary.edits) edits: \(summary.cuts) cuts with "
                + "\(summary.flushedTables) tables of \(summary.flushedBytes) bytes, "
                + "\(summary.merges) merges of \(summary.mergeInputBytes) into "
                + "\(summary.mergeOutputBytes) bytes, \(summary.moves) moves of "
                + "\(summary.movedBytes) bytes, \(summary.drops) drops of "
                + "\(summary.droppedBytes) bytes, write amplification "
                + (amplification.map(Decimals.text) ?? "unknown"),
            (range.map { ["from": $0.lowerBound, "to": $0.upperBound] } ?? [:])
                + [
                    "edits": summary.edits, "cuts": summary.cuts,
                    "flushedTables": summary.flushedTables, "flushedBytes": summary.flushedBytes,
                    "merges": summary.merges, "mergeInputBytes": summary.mergeInputBytes,
                    "mergeOutputBytes": summary.mergeOutputBytes, "moves": summary.moves,
                    "movedBytes": summary.movedBytes, "drops": summary.drops,
                    "droppedBytes": summary.droppedBytes,
                ] + (amplification.map { ["writeAmplification": $0] } ?? [:]))
    }
}
