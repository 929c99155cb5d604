import Archive
import ChatText
import Foundation
import Platform

/// The files of an export. Every path that an export names goes through here, and none leads out.
struct ExportFiles: Sendable {
    /// The name of the file or folder that the user gave.
    let name: String
    /// Sorted. Of a folder, only the upper levels; of a single file, only itself.
    private(set) var paths: [String] = []
    /// Whether an archive has names that are not UTF-8, and so may be in any code page.
    private(set) var hasDoubtfulNames: Bool = false
    var isSingleFile: Bool { single != nil }

    private var archive: ZipArchive?
    private var single: (any File)?
    /// Without symbolic links, and with a slash at the end.
    private var folder: String?

    init(path: String) throws {
        guard let real = Self.resolve(path), let status = Self.status(real) else {
            throw ImportError("Cannot read \(path): \(String(cString: strerror(errno))).")
        }
        switch status.st_mode & S_IFMT {
        case S_IFDIR: try self.init(folder: real)
        case S_IFREG:
            let file = try ImportError.reading(path) { try LinuxFileSystem().open(real, .read) }
            try self.init(file: file, folder: real.folder.nonEmpty ?? "/")
        default:
            throw ImportError("\(path) is a pipe or a device. Save the export as a file first.")
        }
    }

    /// The attachments of a document that is no archive are looked for in `folder`.
    init(file: any File, folder: String?) throws {
        name = file.path.fileName
        let head = try ImportError.reading(name) { try file.read(4, at: 0) }
        if ZipArchive.isArchive(head: head) {
            archive = try ImportError.reading(name) { try ZipArchive(file) }
            paths = (archive?.entries ?? []).map(\.name).distinct.sorted()
            hasDoubtfulNames = archive?.entries.contains { !$0.isNameUTF8 } ?? false
        } else {
            (single, self.folder, paths) = (file, folder, [name])
        }
    }

    private init(folder path: String) throws {
        name = path.fileName
        let root = path == "/" ? path : path + "/"
        folder = root
        paths = try ImportError.reading(path) { try Self.list("", in: root, levels: 6).sorted() }
    }

    /// Nil if the export has no such file.
    func size(of path: String) -> UInt64? {
        archive != nil ? entry(path)?.size : locate(path)?.size
    }

    /// Throws if a name that the export lacks may only be misread. An import cannot add it later.
    func requireSpelled(_ missing: String) throws {
        guard hasDoubtfulNames, !missing.utf8.allSatisfy({ $0 < 0x80 }) else { return }
        throw ImportError(
            "\(name) has names in an unknown code page, so \(missing) cannot be found. Import "
                + "the archive that the program made, or unpack this one and import the folder.")
    }

    func open(_ path: String) throws -> ChunkReader {
        let label = archive == nil ? path : name
        let next: () throws -> [UInt8]? = try ImportError.reading(label) {
            if let archive, let entry = entry(path) { return try archive.open(entry).next }
            if let single, path == name { return Self.pieces(of: single) }
            guard let real = locate(path)?.path else {
                throw ImportError("\(path) is not in \(name).")
            }
            return Self.pieces(of: try LinuxFileSystem().open(real, .read))
        }
        return ChunkReader { try ImportError.reading(label, next) }
    }

    func scan(_ path: String) throws -> ByteScanner {
        ByteScanner(try open(path), name: path)
    }

    private func entry(_ path: String) -> ZipEntry? {
        if let entry = archive?.entry(named: path) { return entry }
        guard let archive, let plain = Self.inside(path) else { return nil }
        return archive.entry(named: plain)
    }

    /// Hidden folders are no part of an export: it may lie in a home folder, beside `.ssh`.
    private func locate(_ path: String) -> (path: String, size: UInt64)? {
        guard let folder, let path = Self.inside(path) else { return nil }
        for form in 0..<3 {
            let spelling =
                form == 0
                ? path
                : form == 1
                    ? path.precomposedStringWithCanonicalMapping
                    : path.decomposedStringWithCanonicalMapping
            guard let real = Self.resolve(folder + spelling), real.utf8.starts(with: folder.utf8),
                let status = Self.status(real), status.st_mode & S_IFMT == S_IFREG
            else { continue }
            let parts = String(decoding: real.utf8.dropFirst(folder.utf8.count), as: UTF8.self)
                .pathParts
            let isHidden = (isSingleFile ? parts : parts.dropLast()).contains { $0.hasPrefix(".") }
            return isHidden ? nil : (real, UInt64(clamping: status.st_size))
        }
        return nil
    }

    /// The plain form of a relative path that stays below its start.
    private static func inside(_ path: String) -> String? {
        let parts = path.pathParts.filter { $0 != "." }
        guard path.utf8.first != UInt8(ascii: "/"), !parts.isEmpty, !parts.contains(".."),
            !path.utf8.contains(0)
        else { return nil }
        return parts.joined(separator: "/")
    }

    private static func list(_ prefix: String, in root: String, levels: Int) throws -> [String] {
        try LinuxFileSystem().list(root + prefix).flatMap { name -> [String] in
            guard !name.hasPrefix("."), name != "__MACOSX",
                let status = status(root + prefix + name)
            else { return [] }
            if status.st_mode & S_IFMT == S_IFREG { return [prefix + name] }
            guard status.st_mode & S_IFMT == S_IFDIR, levels > 1 else { return [] }
            return try list(prefix + name + "/", in: root, levels: levels - 1)
        }
    }

    private static func pieces(of file: any File) -> () throws -> [UInt8]? {
        var offset: UInt64 = 0
        return {
            let piece = try file.read(1 << 16, at: offset)
            offset += UInt64(piece.count)
            return piece.isEmpty ? nil : piece
        }
    }

    private static func resolve(_ path: String) -> String? {
        guard let real = realpath(path, nil) else { return nil }
        defer { free(real) }
        return String(cString: real)
    }

    private static func status(_ path: String) -> stat? {
        var status = stat()
        return lstat(path, &status) == 0 ? status : nil
    }
}
