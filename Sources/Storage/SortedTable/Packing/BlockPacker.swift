internal import Bytes

/// Compresses the content of blocks into payloads.
struct BlockPacker: ~Copyable {
    private let compression: TableCompression
    private let fields: [ValueField]
    private let zstd: ZstdCompressor?
    private var packed: RawBuilder = RawBuilder(capacity: 32 << 10)

    init(_ options: TableOptions) {
        compression = options.compression
        fields = options.fields
        zstd = compression == .zstd ? ZstdCompressor() : nil
    }

    /// Appends the payload of a block, and returns its encoding. Content stays raw unless
    /// compression saves an eighth of it.
    mutating func pack(
        _ content: UnsafeRawBufferPointer, _ role: TableFormat.Role, into output: inout RawBuilder
    ) -> TableFormat.Encoding {
        let limit = content.count - content.count / 8 - 4
        if compression != .none, limit > 0 {
            packed.reserve(limit)
            let target = UnsafeMutableRawBufferPointer(start: packed.base, count: limit)
            if let (encoding, unpacked, count) = compress(content, role, into: target) {
                output.append(fixed: UInt32(truncatingIfNeeded: unpacked))
                output.append(UnsafeRawBufferPointer(rebasing: target[..<count]))
                return encoding
            }
        }
        output.append(content)
        return .raw
    }

    /// Returns the encoding, the size that `target` expands to, and the bytes used of it.
    private func compress(
        _ content: UnsafeRawBufferPointer, _ role: TableFormat.Role,
        into target: UnsafeMutableRawBufferPointer
    ) -> (TableFormat.Encoding, unpacked: Int, count: Int)? {
        switch role {
        case .filter, .prefixFilter, .tombstones, .properties: return nil
        // Every read needs these, and they are a small part of a table.
        case .index, .root: break
        case .data, .columns:
            guard let zstd, content.count <= TableFormat.zstdContentBytesMax else { break }
            if role == .columns, let (columns, rests) = FieldBlockFormat.split(content, by: fields),
                columns.count + rests.count <= TableFormat.zstdContentBytesMax
            {
                let count = columns.withUnsafeBytes { first in
                    rests.withUnsafeBytes { zstd.compress(first, $0, into: target) }
                }
                return count.map { (.fields, columns.count + rests.count, $0) }
            }
            let nothing = UnsafeRawBufferPointer(start: nil, count: 0)
            return zstd.compress(nothing, content, into: target).map { (.zstd, content.count, $0) }
        }
        return LZ4.compress(content, into: target).map { (.lz4, content.count, $0) }
    }
}
