import BlobStore
import Bytes

/// Feeds the reader of a volume's index. The input gets its checksum here.
enum FuzzVolumeIndex {
    private static let (salt, size): (UInt64, UInt64) = (7, 100_000)

    static var seeds: [[UInt8]] {
        let empty = Array(VolumeIndexFormat.encode([], salt: salt, size: size).dropLast(8))
        let hash = [UInt8](repeating: 9, count: 32)
        let items: [[UInt8]] = [hash, [0x80, 1, 2], hash, [0x80, 2, 0xE8, 7]]
        return [empty, empty + items.joined()]
    }

    static func run(_ input: [UInt8]) -> FuzzTarget.Outcome {
        var writer = ByteWriter()
        writer.write(raw: input)
        writer.write(fixed: Checksum.xxh3(input, seed: salt))
        guard let blobs = VolumeIndexFormat.decode(writer.bytes, volume: 1, salt: salt, size: size)
        else { return .refused }
        var end: UInt64 = 0
        for (_, location) in blobs {
            precondition(location.offset >= end, "blobs do not overlap")
            end = location.offset + location.length
        }
        precondition(end <= size, "blobs lie in the volume")
        return .accepted
    }
}
