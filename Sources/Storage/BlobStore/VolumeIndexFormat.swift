import Bytes

/// The file beside a sealed volume that lists its blobs, so that a start need not read their
/// headers. It is only a copy of those: one that does not fit its volume is ignored.
///
/// Layout: docs/formats/volume-index.md.
package enum VolumeIndexFormat {
    /// A blob and where it stands.
    package typealias Item = (hash: BlobHash, location: BlobLocation)

    /// "MAGPIEBI".
    private static let magic: UInt64 = 0x4942_4549_5047_414D

    /// The index of a volume of `size` bytes. The blobs are in the order of their offsets.
    package static func encode(_ blobs: [Item], salt: UInt64, size: UInt64) -> [UInt8] {
        var writer = ByteWriter(capacity: 32 + 40 * blobs.count)
        writer.write(fixed: magic)
        writer.write(fixed: size)
        for (hash, location) in blobs {
            writer.write(raw: hash.bytes)
            writer.write(varint: location.offset)
            writer.write(varint: location.length)
        }
        writer.write(fixed: Checksum.xxh3(writer.bytes, seed: salt))
        return writer.bytes
    }

    /// The blobs of the volume with this id, salt and size; nil when the bytes are not its index.
    package static func decode(
        _ bytes: [UInt8], volume: UInt64, salt: UInt64, size: UInt64
    ) -> [Item]? {
        try? ByteReader.readAll(bytes) { reader -> [Item]? in
            guard try reader.readFixed(UInt64.self) == magic,
                try reader.readFixed(UInt64.self) == size
            else { return nil }
            var (blobs, end): ([Item], UInt64) = ([], BlobFormat.firstRecord)
            while reader.remaining > BlobFormat.checksumBytes {
                guard let hash = BlobHash([UInt8](try reader.readRaw(32))) else { return nil }
                let (offset, length) = (try reader.readVarint(), try reader.readVarint())
                guard end <= offset, offset <= size, length <= BlobFormat.lengthMax,
                    BlobFormat.recordBytes(length) <= size - offset
                else { return nil }
                end = offset + BlobFormat.recordBytes(length)
                blobs.append((hash, BlobLocation(volume: volume, offset: offset, length: length)))
            }
            let checksum = Checksum.xxh3(Array(bytes[..<reader.offset]), seed: salt)
            return try reader.readFixed(UInt64.self) == checksum ? blobs : nil
        }
    }
}
