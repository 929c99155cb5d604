internal import Bytes
internal import Platform

/// Keeps the front of a large dictionary in a file of its own, until the postings before it are
/// written. Text whose words never repeat has a dictionary as large as itself.
///
/// The file is never synced, and goes with this object. Its name has the ending of a segment, so
/// the next opening removes one that a crash has left.
final class DictionarySpill {
    /// A dictionary is spilled in pieces of about this size.
    static let pieceBytes: Int = 2 << 20

    private let files: any FileSystem
    private let path: String
    private var file: (any File)?
    private var pieces: [(count: Int, checksum: UInt64)] = []
    /// Bytes taken so far.
    private(set) var count: Int = 0

    init(_ files: any FileSystem, beside segmentPath: String) {
        (self.files, path) = (files, segmentPath + ".dictionary" + SegmentFormat.ending)
    }

    deinit {
        guard let file else { return }
        file.close()
        try? files.unlink(path)
    }

    func append(_ piece: [UInt8]) throws(SearchError) {
        try SearchError.atDisk { () throws(DiskError) in
            if file == nil { file = try files.open(path, .create) }
            try file?.write(piece, at: UInt64(count))
        }
        pieces.append((piece.count, Checksum.xxh3(piece, seed: 0)))
        count += piece.count
    }

    /// Appends all that was taken to a segment.
    func copy(to output: inout SegmentOutput) throws(SearchError) {
        guard let file else { return }
        var offset: UInt64 = 0
        for (count, checksum) in pieces {
            let piece = try SearchError.atDisk { () throws(DiskError) in
                try file.read(count, at: offset)
            }
            guard Checksum.xxh3(piece, seed: 0) == checksum else {
                throw .corrupt(
                    file: path, offset: offset, expected: "the bytes that were written",
                    found: "others")
            }
            try output.append(piece)
            offset += UInt64(count)
        }
    }
}
