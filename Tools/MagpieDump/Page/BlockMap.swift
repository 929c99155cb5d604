import Bytes
import SortedTable

/// The blocks of one table, joined into as many runs as the page has room for.
struct BlockMap {
    private struct Run {
        var role: String
        var offset: UInt64
        var blocks: Int = 0
        var bytes: UInt64
        var contentBytes: Int = 0
        var rows: Int = 0
        var firstKey: [UInt8]?
    }

    private static let damaged: String = "damaged"

    private var blocks: [Run] = []

    /// Blocks follow each other without gaps, so a gap in the layout is damage.
    init(_ layout: TableLayout) {
        var end: UInt64 = 0
        for block in layout.blocks {
            addGap(from: end, to: block.handle.offset)
            let isData = block.role == .data || block.role == .columns
            let run = Run(
                role: "\(block.role)", offset: block.handle.offset, blocks: 1,
                bytes: UInt64(block.handle.bytes), contentBytes: block.contentBytes,
                rows: isData ? block.rows : 0,
                firstKey: isData ? Array(block.firstKey.dropLast(InternalKey.trailerBytes)) : nil)
            blocks.append(run)
            end = run.offset + run.bytes + UInt64(TableFormat.trailerBytes)
        }
        addGap(from: end, to: layout.footerOffset)
    }

    /// The runs in file order, and the exact totals of each role.
    func fields(runsMax: Int, describe: ([UInt8]) -> String) -> JSONObject {
        let length = max(1, (blocks.count + runsMax - 1) / runsMax)
        let runs = stride(from: 0, to: blocks.count, by: length).map { start -> JSONList in
            let run = Self.join(blocks[start...].prefix(length))
            return JSONList([
                run.role, run.offset, run.blocks, run.bytes, run.contentBytes, run.rows,
                run.firstKey.map(describe) ?? "",
            ])
        }
        let roles = Dictionary(grouping: blocks, by: \.role).values.map { Self.join($0[...]) }
            .sorted { $0.offset < $1.offset }.map { run -> JSONObject in
                [
                    "role": run.role, "blocks": run.blocks, "bytes": run.bytes,
                    "content": run.contentBytes,
                ]
            }
        return ["runs": runs, "roles": roles]
    }

    private mutating func addGap(from start: UInt64, to end: UInt64) {
        if start < end { blocks.append(Run(role: Self.damaged, offset: start, bytes: end - start)) }
    }

    /// A run of several roles counts as damaged if any part is, and otherwise as data.
    private static func join(_ parts: ArraySlice<Run>) -> Run {
        var run = parts[parts.startIndex]
        for part in parts.dropFirst() {
            run.blocks += part.blocks
            run.bytes += part.bytes
            run.contentBytes += part.contentBytes
            run.rows += part.rows
        }
        let data = parts.first { $0.firstKey != nil }
        run.firstKey = data?.firstKey
        run.role = parts.contains { $0.role == damaged } ? damaged : data?.role ?? run.role
        return run
    }
}
