import Bytes
import ChatModel
import Platform

/// Pieces of files, written round and round into one file, so that the oldest give way.
///
/// The file has no name: nothing of it outlives the process, and nothing needs recovery. The
/// checksums of its pages stay in memory. A piece that is dropped is overwritten with zeros.
struct PieceRing {
    struct Key: Hashable {
        let blob: BlobID
        /// Where the piece begins in its file.
        let start: UInt64
    }

    private struct Piece {
        /// Counts all bytes that were ever written; its place in the ring is the remainder.
        let position: UInt64
        let count: Int
        let checksums: [UInt64]
        var readMs: Milliseconds
    }

    static let pageBytes = 64 << 10
    private static let piecesMax = 262_144

    private let file: any File
    private let capacity: UInt64
    private var pieces: [Key: Piece] = [:]
    private var order: ArraySlice<(key: Key, position: UInt64)> = []
    private var end: UInt64 = 0
    private(set) var bytes = 0

    init(_ file: any File, capacity: UInt64) {
        self.file = file
        self.capacity = capacity
    }

    /// A page of a piece; nil if it is not here or not intact.
    mutating func page(_ number: Int, of key: Key, nowMs: Milliseconds) -> [UInt8]? {
        guard let piece = pieces[key], number < piece.checksums.count else { return nil }
        let offset = number * Self.pageBytes
        let page = try? file.read(
            min(Self.pageBytes, piece.count - offset),
            at: piece.position % capacity + UInt64(offset))
        guard let page, Checksum.xxh3(page) == piece.checksums[number] else {
            drop(key)
            return nil
        }
        pieces[key]?.readMs = nowMs
        return page
    }

    mutating func add(_ content: [UInt8], as key: Key, nowMs: Milliseconds) throws(DiskError) {
        let (count, room) = (UInt64(content.count), capacity - end % capacity)
        let position = count <= room ? end : end + room
        end = position + count
        drop(key)
        while let oldest = order.first,
            oldest.position + capacity < end || order.count >= Self.piecesMax
        {
            if pieces[oldest.key]?.position == oldest.position { drop(oldest.key) }
            order.removeFirst()
        }
        let checksums = stride(from: 0, to: content.count, by: Self.pageBytes).map { offset in
            content[offset...].prefix(Self.pageBytes).withUnsafeBytes { Checksum.xxh3($0) }
        }
        pieces[key] = Piece(
            position: position, count: content.count, checksums: checksums, readMs: nowMs)
        order.append((key, position))
        bytes += content.count
        do {
            try file.write(content, at: position % capacity)
        } catch {
            drop(key)
            // On a full disk, the beginning of the file still has its room.
            end += capacity - end % capacity
            throw error
        }
    }

    mutating func dropUnread(sinceMs: Milliseconds) {
        for (key, _) in order where pieces[key]?.readMs ?? .max <= sinceMs { drop(key) }
    }

    private mutating func drop(_ key: Key) {
        guard let piece = pieces.removeValue(forKey: key) else { return }
        bytes -= piece.count
        try? file.write([UInt8](repeating: 0, count: piece.count), at: piece.position % capacity)
    }
}
