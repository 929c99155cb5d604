internal import Bytes

/// Builds the columns of documents, block by block.
struct DocumentColumnBuilder {
    private struct Row {
        let time: UInt64
        let gap: UInt64
        let sender: UInt64
        let flags: UInt64
    }

    private let timeUnit: UInt64
    /// The documents of the open block.
    private var rows: [Row] = []
    private var last: DocumentKey?
    private var firstSeq: UInt64 = 0
    private var firstDocument = 0
    /// Bytes of finished blocks that were not taken yet.
    private var runs: [UInt8] = []
    private var runsTaken = 0
    private var blocks = ByteWriter()
    private var conversations = ByteWriter()
    private(set) var lengths: [UInt8] = []
    /// As the codes say, so that merging does not change it.
    private(set) var words: UInt64 = 0
    private(set) var minTime = UInt64.max
    private(set) var maxTime: UInt64 = 0

    init(timeUnit: UInt64) {
        precondition(timeUnit > 0, "a unit of time")
        self.timeUnit = timeUnit
    }

    var documents: Int { lengths.count }

    /// Adds the next document; keys ascend.
    mutating func append(
        key: DocumentKey, time: UInt64, senderIndex: Int, flags documentFlags: UInt8,
        lengthCode: UInt8
    ) {
        precondition(last.map { $0 < key } ?? true, "documents ascend by key")
        if last?.conversation != key.conversation {
            firstSeq = key.seq
            firstDocument = documents
            conversations.write(fixed: key.conversation.high)
            conversations.write(fixed: key.conversation.low)
            conversations.write(fixed: key.seq)
            conversations.write(fixed: UInt32(documents))
        }
        rows.append(
            Row(
                time: time, gap: key.seq - firstSeq - UInt64(documents - firstDocument),
                sender: UInt64(senderIndex), flags: UInt64(documentFlags & DocumentFlags.bits)))
        lengths.append(lengthCode)
        words += UInt64(LengthCode.lengths[Int(lengthCode)])
        last = key
        if rows.count == SegmentFormat.blockDocuments { closeBlock() }
    }

    private mutating func closeBlock() {
        if rows.isEmpty { return }
        var (low, high, lowGap) = (UInt64.max, UInt64.min, UInt64.max)
        for row in rows {
            (low, high, lowGap) = (min(low, row.time), max(high, row.time), min(lowGap, row.gap))
        }
        (minTime, maxTime) = (min(minTime, low), max(maxTime, high))
        blocks.write(fixed: UInt32(runsTaken + runs.count))
        appendRun { [timeUnit] in ($0.time - low) / timeUnit }
        appendRun { $0.gap - lowGap }
        appendRun { $0.sender }
        appendRun { $0.flags }
        blocks.write(fixed: low)
        blocks.write(fixed: high)
        blocks.write(fixed: lowGap)
        rows.removeAll(keepingCapacity: true)
    }

    /// Packs one column of the open block, and notes its width.
    @inline(__always)
    private mutating func appendRun(_ number: (Row) -> UInt64) {
        withUnsafeTemporaryAllocation(of: UInt64.self, capacity: rows.count) { room in
            let column = UnsafeMutableBufferPointer(rebasing: room[..<rows.count])
            for index in rows.indices {
                column.initializeElement(at: index, to: number(rows[index]))
            }
            let width = BitPacking.runWidth(of: column.reduce(0, |))
            BitPacking.appendRun(UnsafeBufferPointer(column), width: width, to: &runs)
            blocks.write(UInt8(width))
        }
    }

    /// The runs of blocks that were closed since the last call.
    mutating func takeRuns() -> [UInt8] {
        let taken = runs
        runsTaken += taken.count
        runs.removeAll(keepingCapacity: true)
        return taken
    }

    /// Bytes of runs that wait to be taken.
    var waitingBytes: Int { runs.count }

    /// Closes the last block; what is left of the runs, and the sections of blocks and
    /// conversations.
    mutating func finish() -> (runs: [UInt8], blocks: [UInt8], conversations: [UInt8]) {
        closeBlock()
        return (takeRuns(), blocks.bytes, conversations.bytes)
    }
}
