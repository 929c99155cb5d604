import Bytes
import Platform

/// A file that only takes room, so that there is some to give when the disk is full.
///
/// Its room is reserved without writing. Only where the file system reserves nothing is it filled,
/// with bytes that do not compress. It grows and shrinks in place, so it holds its room meanwhile.
/// Belongs to the disk lane.
// Confined: `open` uses it before the lane has jobs, then only jobs of the disk lane do.
final class Ballast: @unchecked Sendable {
    private static let chunkBytes = 256 << 10

    private let files: any FileSystem
    private let path: String
    /// The file system has failed to reserve room once, and is not trusted with it again.
    private var isFilled = false
    /// Bytes that it holds.
    private(set) var bytes: UInt64 = 0

    /// Finds what there is in the data directory. A file that takes less room than its size says,
    /// as after a crash or a sparse copy, is removed.
    init(_ files: any FileSystem, _ directory: String) throws(DiskError) {
        self.files = files
        path = directory + "/ballast"
        // Releases up to 0.5.0 began the file under this name.
        try remove(path + ".part")
        guard try files.exists(path) else { return }
        let file = try files.open(path, .read)
        defer { file.close() }
        bytes = try file.size()
        if try file.allocatedBytes() < bytes { try giveUp() }
    }

    private func remove(_ path: String) throws(DiskError) {
        if try files.exists(path) { try files.unlink(path) }
    }

    /// Gives the room back. A crash may bring the file back.
    func giveUp() throws(DiskError) {
        try remove(path)
        bytes = 0
    }

    /// Grows or shrinks. When that fails, it keeps what it held.
    func resize(to size: UInt64) throws(DiskError) {
        if try !files.exists(path) { bytes = 0 }
        if bytes == 0 { try giveUp() }
        let file = try files.open(path, bytes == 0 ? .create : .readWrite)
        defer { file.close() }
        do throws(DiskError) {
            if size < bytes { try file.truncate(size) } else { try extend(file, to: size) }
            // Unsynced bytes would pile up, and then hold up the syncs of the log.
            try file.sync()
        } catch {
            if size > bytes { try? file.truncate(bytes) }
            throw error
        }
        bytes = size
    }

    private func extend(_ file: any File, to end: UInt64) throws(DiskError) {
        if !isFilled {
            try file.preallocate(end)
            if try file.allocatedBytes() >= end { return }
            isFilled = true
        }
        for offset in stride(from: bytes, to: end, by: Self.chunkBytes) {
            let count = Int(min(UInt64(Self.chunkBytes), end - offset))
            try file.write(Self.noise(count, at: offset), at: offset)
        }
    }

    /// Bytes that don't compress and don't repeat.
    private static func noise(_ count: Int, at offset: UInt64) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        bytes.withUnsafeMutableBytes { target in
            for place in stride(from: 0, to: count, by: 8) {
                let word = SplitMix64.mix(offset &+ UInt64(place))
                withUnsafeBytes(of: word.littleEndian) { source in
                    let end = min(count, place + 8)
                    target[place..<end].copyBytes(from: source[..<(end - place)])
                }
            }
        }
        return bytes
    }
}
