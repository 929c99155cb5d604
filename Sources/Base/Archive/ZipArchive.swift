import Bytes
package import Platform

/// A ZIP archive to read. Only its directory is in memory; entries are read as streams.
///
/// Methods throw `ZipError`, or `DiskError` when the file fails.
package struct ZipArchive: Sendable {
    /// The files, in the archive's order: no folders, no symbolic links, nothing in `__MACOSX`.
    package let entries: [ZipEntry]
    private let file: any File
    private let directoryOffset: UInt64
    private let positions: [String: Int]

    /// Whether a file that begins with `head` is a ZIP archive, whole or not.
    package static func isArchive(head: [UInt8]) -> Bool {
        [[3, 4], [5, 6], [7, 8]].contains { head.starts(with: [0x50, 0x4B] + $0) }
    }

    /// Reads the directory. `file` must stay open while the archive is in use.
    package init(_ file: any File) throws {
        let directory = try Self.findDirectory(in: file)
        let bytes = try file.bytes(at: directory.lowerBound, count: directory.count)
        // The stated number of entries is not used: old writers let it wrap at 65,536.
        let all = try? ByteReader.readAll(bytes) { reader in
            var all: [ZipEntry] = []
            while reader.remaining > 0 { all.append(try ZipEntry(from: &reader)) }
            return all
        }
        guard let all, Self.areApart(all, before: directory.lowerBound) else {
            throw ZipError.damagedDirectory
        }
        self.file = file
        directoryOffset = directory.lowerBound
        entries = all.filter(\.isFile)
        positions = Dictionary(zip(entries.map(\.name), entries.indices)) { _, last in last }
    }

    /// The entry with that name, whether either is spelled in NFC or NFD, as strings compare.
    package func entry(named name: String) -> ZipEntry? {
        positions[name].map { entries[$0] }
    }

    /// Starts to read one of `entries`.
    package func open(_ entry: ZipEntry) throws -> ZipEntryReader {
        if entry.isEncrypted { throw ZipError.encrypted(name: entry.name) }
        guard entry.method == 0 || entry.method == 8 else {
            throw ZipError.unknownMethod(name: entry.name, method: entry.method)
        }
        let header = try file.bytes(at: entry.headerOffset, count: 30)
        let start = entry.headerOffset + 30 + header.number(at: 26, 2) + header.number(at: 28, 2)
        guard header.number(at: 0, 4) == ZipRecord.localHeader,
            start + entry.packedSize <= directoryOffset
        else { throw ZipError.damaged(name: entry.name) }
        return ZipEntryReader(entry, in: file, at: start)
    }

    /// Entries that share their bytes would make a small archive endless.
    private static func areApart(_ entries: [ZipEntry], before limit: UInt64) -> Bool {
        var limit = limit
        for entry in entries.sorted(by: { $0.headerOffset > $1.headerOffset }) {
            guard entry.headerOffset < limit, entry.packedSize < limit - entry.headerOffset else {
                return false
            }
            limit = entry.headerOffset
        }
        return true
    }

    private static func findDirectory(in file: any File) throws -> Range<UInt64> {
        let fileSize = try file.size()
        // The locator of zip64, the last record, and the longest comment.
        let tailSize = min(fileSize, 20 + 22 + 0xFFFF)
        let tail = try file.bytes(at: fileSize - tailSize, count: Int(tailSize))
        let end = stride(from: tail.count - 22, through: 0, by: -1).first {
            tail[$0] == 0x50 && tail.number(at: $0, 4) == ZipRecord.end
                && $0 + 22 + Int(tail.number(at: $0 + 20, 2)) <= tail.count
        }
        guard let end else { throw ZipError.truncated }
        var (size, offset) = (tail.number(at: end + 12, 4), tail.number(at: end + 16, 4))
        if end >= 20, tail.number(at: end - 20, 4) == ZipRecord.end64Locator {
            let place = tail.number(at: end - 12, 8)
            guard place < fileSize else { throw ZipError.damagedDirectory }
            let record = try file.bytes(at: place, count: 56)
            guard record.number(at: 0, 4) == ZipRecord.end64 else {
                throw ZipError.damagedDirectory
            }
            (size, offset) = (record.number(at: 40, 8), record.number(at: 48, 8))
        }
        guard offset <= fileSize, size <= min(fileSize - offset, 1 << 30) else {
            throw ZipError.damagedDirectory
        }
        return offset..<(offset + size)
    }
}

extension File {
    /// Exactly `count` bytes.
    func bytes(at offset: UInt64, count: Int) throws -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        let got = try bytes.withUnsafeMutableBytes { try read(into: $0, at: offset) }
        guard got == count else { throw ZipError.truncated }
        return bytes
    }
}

extension [UInt8] {
    /// The little-endian integer of `width` bytes.
    fileprivate func number(at offset: Int, _ width: Int) -> UInt64 {
        self[offset..<(offset + width)].reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
}
