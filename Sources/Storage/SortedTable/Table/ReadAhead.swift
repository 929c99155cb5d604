internal import Platform

/// Asks the disk for the blocks that a scan will reach next. The kernel does that only forwards.
///
/// The further a scan has come, the more is asked for, so a short one wastes little.
struct ReadAhead {
    /// A page of messages or a seek enters fewer blocks than this.
    private static let blocksMin: Int = 8
    private static let bytesMax: UInt64 = 2 << 20

    private var blocks: Int = 0
    private var walkedBytes: UInt64 = 0
    private var asked: Range<UInt64> = 0..<0

    /// Notes a step to the neighbouring block at `handle`.
    @inline(__always)
    mutating func step(to handle: BlockHandle, isForward: Bool, in reader: TableReader) {
        blocks &+= 1
        walkedBytes &+= handle.totalBytes
        if blocks >= Self.blocksMin { ask(from: handle.offset, isForward: isForward, reader) }
    }

    /// The next stretch is asked for while half of the last is still to be read.
    private mutating func ask(from offset: UInt64, isForward: Bool, _ reader: TableReader) {
        let reach = min(walkedBytes, Self.bytesMax / 2) * 2
        let offset = min(offset, reader.bytes)
        if !asked.contains(offset) { asked = offset..<offset + 1 }
        let wanted: Range<UInt64>
        if isForward {
            guard asked.upperBound < min(reader.bytes, offset + reach / 2) else { return }
            wanted = asked.upperBound..<min(reader.bytes, offset + reach)
            asked = offset..<wanted.upperBound
        } else {
            guard asked.lowerBound > offset - min(offset, reach / 2) else { return }
            wanted = offset - min(offset, reach)..<asked.lowerBound
            asked = wanted.lowerBound..<offset + 1
        }
        reader.loader.file.prefetch(wanted.count, at: wanted.lowerBound)
    }
}
