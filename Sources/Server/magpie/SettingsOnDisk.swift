import Foundation
import Platform

/// A settings file that a command changes.
struct SettingsOnDisk {
    let path: String

    /// Its text; nil if there is no such file.
    func read() throws -> String? {
        let text = try? String(contentsOfFile: path, encoding: .utf8)
        guard text != nil || !FileManager.default.fileExists(atPath: path) else {
            throw CommandFailure("\(path) is no text: move it away, and run this again")
        }
        return text
    }

    /// The file is whole at any moment and keeps its owner and mode, as does its former text.
    func write(_ text: String, over old: String?) throws {
        let file = URL(fileURLWithPath: path).resolvingSymlinksInPath()
        try FileManager.default.createDirectory(
            at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        let (files, new) = (LinuxFileSystem(), file.path + ".next")
        guard let old else {
            try Data(text.utf8).write(to: URL(fileURLWithPath: new))
            let written = try files.open(new, .read)
            defer { written.close() }
            try written.sync()
            return try files.renameDurably(new, to: file.path)
        }
        var status = stat()
        guard stat(file.path, &status) == 0 else { throw CommandFailure("\(file.path) is gone") }
        // A file that has been emptied must not take the place of the copy with its settings.
        let copy = Self.settingLines(old).isEmpty ? [] : [(old, file.path + ".bak")]
        for (content, path) in copy + [(text, file.path)] {
            try files.replace(new, with: Array(content.utf8))
            guard chown(new, status.st_uid, status.st_gid) == 0,
                chmod(new, status.st_mode & 0o7777) == 0
            else { throw CommandFailure("\(new) cannot get the owner and mode of \(file.path)") }
            try files.renameDurably(new, to: path)
        }
    }

    /// The lines that are neither blank nor comments.
    static func settingLines(_ text: String) -> [Substring] {
        text.split(whereSeparator: \.isNewline).filter { line in
            (line.first { !$0.isWhitespace } ?? "#") != "#"
        }
    }
}
