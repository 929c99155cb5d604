/// How ``File/write(uncached:at:)`` divides its bytes. `O_DIRECT` takes only whole blocks from
/// aligned memory, so the partial blocks at both ends go through the page cache. No block is
/// written in both ways, and the file never has a byte more than it was given.
package enum DirectWrite {
    /// The size and the alignment of a block.
    package static let blockBytes: Int = 4_096

    /// How many bytes behind `address` a source must begin that goes to `offset` in a file.
    package static func lead(from address: UnsafeRawPointer?, for offset: UInt64) -> Int {
        Int((offset &- UInt64(UInt(bitPattern: address))) % UInt64(blockBytes))
    }

    /// How many bytes lie between `offset` and the next boundary of blocks.
    package static func gap(after offset: UInt64) -> Int { Int((0 &- offset) % UInt64(blockBytes)) }

    /// The bytes of `source` that fill whole blocks. Nil if there are none, or if it is misaligned.
    static func blocks(of source: UnsafeRawBufferPointer, at offset: UInt64) -> Range<Int>? {
        let start = gap(after: offset)
        let count = (source.count - start) / blockBytes * blockBytes
        guard count > 0, lead(from: source.baseAddress, for: offset) == 0 else { return nil }
        return start..<(start + count)
    }
}
