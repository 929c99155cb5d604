package import Backup
import Foundation
import Platform

/// A directory or an S3 address, with the files that hold its secrets.
package struct BackupPlace: Equatable, Sendable {
    /// So much of a disk that the server uses too stays free: more than the server's own reserve.
    private static let reserveBytes: UInt64 = 1_000_000_000

    /// A path, or `s3://…`.
    package let address: String
    private let passphraseFile: String?
    private let credentialsFile: String?

    package init(_ address: String, passphraseFile: String?, credentialsFile: String?) {
        self.address = address
        (self.passphraseFile, self.credentialsFile) = (passphraseFile, credentialsFile)
    }

    var isS3: Bool { address.lowercased().hasPrefix("s3:") }

    /// Whether the loss of a directory's disk would take the backups with it.
    package func sharesDisk(with directory: String?) -> Bool {
        func device(_ path: String) -> Int? {
            let real = URL(fileURLWithPath: path).resolvingSymlinksInPath().path
            let found = try? FileManager.default.attributesOfItem(atPath: real)[.systemNumber]
            return (found as? NSNumber)?.intValue
                ?? (real == "/" ? nil : device(FilePath.parent(of: real)))
        }
        return !isS3 && directory.map(device) == device(address)
    }

    /// Blocks. `data` is the server's directory, if it is on this machine.
    package func open(isWriting: Bool, beside data: String? = nil) throws -> Repository {
        let passphrase = try passphraseFile.map { path in
            guard let line = try Self.lines(of: path).first else {
                throw BackupError("the passphrase file \(path) is empty")
            }
            return line.precomposedStringWithCanonicalMapping
        }
        guard isS3 || !address.contains("://") else {
            throw BackupError("\(address) is neither a directory nor s3://BUCKET/FOLDER")
        }
        guard !isS3 || passphrase != nil else {
            throw BackupError("backups in S3 are encrypted: name a file with their passphrase")
        }
        let store: any ObjectStore =
            isS3
            ? try S3Store(address, variables: variables())
            : DirectoryStore(
                address, files: LinuxFileSystem(),
                reserveBytes: sharesDisk(with: data) ? Self.reserveBytes : 0)
        return try Repository(
            store, passphrase: passphrase, isWriting: isWriting, random: SystemRandom())
    }

    /// The file may be a shell's, systemd's or AWS's own; of several profiles the first counts.
    private func variables() throws -> [String: String] {
        guard let credentialsFile else { return ProcessInfo.processInfo.environment }
        let pairs = try Self.lines(of: credentialsFile).compactMap { line -> (String, String)? in
            let sides = line.trimmingPrefix("export ").split(separator: "=", maxSplits: 1)
                .map { $0.trimmingCharacters(in: [" ", "\t", "\"", "'"]) }
            return sides.count == 2 ? (sides[0].uppercased(), sides[1]) : nil
        }
        return Dictionary(pairs) { first, _ in first }
    }

    /// Those that are not empty, without what editors add.
    private static func lines(of path: String) throws -> [String] {
        guard let data = FileManager.default.contents(atPath: path) else {
            throw BackupError("\(path) is missing, or cannot be read by this user")
        }
        let isWide = data.starts(with: [0xFF, 0xFE]) || data.starts(with: [0xFE, 0xFF])
        guard let text = String(data: data, encoding: isWide ? .utf16 : .utf8) else {
            throw BackupError("\(path) is no text: save it as UTF-8")
        }
        return text.split(whereSeparator: \.isNewline)
            .map { $0.trimmingCharacters(in: [" ", "\t", "\u{FEFF}"]) }.filter { !$0.isEmpty }
    }
}
