import CZlib
import Platform

/// The bytes of one entry, piece by piece. It never yields more than the entry's stated size.
package final class ZipEntryReader {
    private static let pieceSize: UInt64 = 1 << 16

    private let entry: ZipEntry
    private let file: any File
    private var unread: Range<UInt64>
    private var missing: UInt64
    private var crc = CRC32()
    private var input: [UInt8] = []
    private var hasEnded = false
    /// zlib remembers the address of its stream, so the stream must not move.
    private let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)

    init(_ entry: ZipEntry, in file: any File, at start: UInt64) {
        self.entry = entry
        self.file = file
        unread = start..<(start + entry.packedSize)
        missing = entry.size
        stream.initialize(to: z_stream())
        // If this fails, so does `inflate`. A negative window means deflate without a header.
        if entry.method != 0 {
            inflateInit2_(stream, -15, zlibVersion(), Int32(MemoryLayout<z_stream>.size))
        }
    }

    deinit {
        inflateEnd(stream)
        stream.deallocate()
    }

    /// The next 1 to 65,536 bytes, or nil at the end. The checksum is checked before the last piece
    /// is returned.
    package func next() throws -> [UInt8]? {
        var piece: [UInt8] = []
        if missing > 0 {
            let count = min(missing, Self.pieceSize)
            piece = entry.method == 0 ? try packed(count) : try inflated(count)
            if piece.isEmpty { throw ZipError.damaged(name: entry.name) }
            missing -= UInt64(piece.count)
            crc.add(piece)
        }
        if missing == 0, crc.value != entry.crc { throw ZipError.damaged(name: entry.name) }
        return piece.isEmpty ? nil : piece
    }

    private func packed(_ limit: UInt64) throws -> [UInt8] {
        let count = min(unread.count, Int(limit))
        defer { unread = unread.dropFirst(count) }
        return try file.bytes(at: unread.lowerBound, count: count)
    }

    /// Fewer than `count` bytes only where the data ends.
    private func inflated(_ count: UInt64) throws -> [UInt8] {
        var output = [UInt8](repeating: 0, count: Int(count))
        stream.pointee.avail_out = uInt(count)
        while stream.pointee.avail_out > 0, !hasEnded {
            if stream.pointee.avail_in == 0 {
                input = try packed(Self.pieceSize)
                stream.pointee.avail_in = uInt(input.count)
            }
            let status = input.withUnsafeMutableBufferPointer { input in
                output.withUnsafeMutableBufferPointer { output in
                    stream.pointee.next_in = input.baseAddress?.advanced(
                        by: input.count - Int(stream.pointee.avail_in))
                    stream.pointee.next_out = output.baseAddress?.advanced(
                        by: output.count - Int(stream.pointee.avail_out))
                    return inflate(stream, Z_NO_FLUSH)
                }
            }
            hasEnded = status == Z_STREAM_END
            guard hasEnded || status == Z_OK else { throw ZipError.damaged(name: entry.name) }
        }
        output.removeLast(Int(stream.pointee.avail_out))
        return output
    }
}
