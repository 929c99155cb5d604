package import Backup
import Encodings
import Foundation
import Platform

/// A directory or an S3 address, with the files that hold its secrets.
package struct BackupPlace: Equatable, Sendable {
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
        guard let directory, !isS3 else { return false }
        return Mount(of: address).sharesDisk(with: Mount(of: directory))
    }

    /// Whether the backups take free space from a directory.
    private func sharesRoom(with directory: String?) -> Bool {
        directory.map { Mount(of: address).sharesRoom(with: Mount(of: $0)) } ?? false
    }

    /// The address that means the same to every process: with an absolute path that has no links.
    package var fullAddress: String { isS3 ? address : Self.realPath(address) }

    /// Whether the place lies in a data directory. Then no other server writes there, so it follows
    /// that directory into a new line of history.
    package func liesIn(_ directory: String?) -> Bool {
        directory.map { fullAddress.hasPrefix(Self.realPath($0) + "/") } ?? false
    }

    private static func realPath(_ path: String) -> String {
        let url = URL(fileURLWithPath: path).standardizedFileURL
        if FileManager.default.fileExists(atPath: url.path) {
            return url.resolvingSymlinksInPath().path
        }
        let parent = realPath(url.deletingLastPathComponent().path)
        return (parent == "/" ? "" : parent) + "/" + url.lastPathComponent
    }

    /// Opens the backups for reading, or for writing as well. Blocks.
    ///
    /// - Parameters:
    ///   - data: the server's directory, if it is on this machine.
    ///   - terms: the server's settings.
    ///   - onInterrupt: is handed what must be done if the process ends before the place is closed.
    package func open(
        isWriting: Bool, beside data: String? = nil, terms: BackupTerms = BackupTerms(),
        onInterrupt: (@escaping @Sendable () -> Void) -> Void = { _ in }
    ) throws -> Repository {
        let passphrase = try passphrase()
        if isS3 {
            let store = try S3Store(address, variables: variables())
            onInterrupt { store.abandon() }
            return try Repository(
                store, passphrase: passphrase, isWriting: isWriting, random: SystemRandom())
        }
        // The server must be able to go on in its nightly place, whoever has made the directory.
        let server = fullAddress == terms.nightlyPlace ? data.map { [$0] } ?? [] : []
        let files = PlaceFiles(
            for: PlaceFiles.Owner(ofAny: server + [address + "/FORMAT", address]))
        let reserveBytes = sharesRoom(with: data) ? terms.reserveBytes : 0
        let repository = try Repository(
            DirectoryStore(address, files: files, reserveBytes: reserveBytes),
            passphrase: passphrase, isWriting: isWriting, random: SystemRandom())
        if isWriting { try files.giveAll(in: address) }
        return repository
    }

    /// Whether the place is empty or not there yet. Throws if it holds something else. Blocks.
    package func isNew() throws -> Bool {
        _ = try passphrase()
        let store = try objects()
        if try store.isBegun() { return false }
        try Repository.requireEmpty(store)
        return true
    }

    /// The place's objects, as far as they can be used without the passphrase.
    func objects() throws -> any ObjectStore {
        if isS3 { return try S3Store(address, variables: variables()) }
        return DirectoryStore(address, files: PlaceFiles(for: nil))
    }

    /// What keeps every backup from the place, as far as that shows without asking the place. A
    /// file that only this user may not read is no mistake, and the server may have variables.
    var mistake: String? {
        let isHidden = [passphraseFile, credentialsFile].compactMap(\.self)
            .contains { access($0, R_OK) != 0 && errno == EACCES }
        if isHidden { return nil }
        do {
            _ = try passphrase()
            let keys = ["AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": ""]
            if isS3 {
                _ = try S3Bucket(address, variables: credentialsFile == nil ? keys : variables())
            }
            return nil
        } catch {
            return "\(error)"
        }
    }

    /// Also checks that address and passphrase go together.
    private func passphrase() throws -> String? {
        guard isS3 || !address.contains("://") else {
            throw BackupError("\(address) is neither a directory nor s3://BUCKET/FOLDER")
        }
        guard let passphraseFile else {
            guard isS3 else { return nil }
            throw BackupError(
                "backups in S3 are encrypted: name a file with their passphrase "
                    + "(backupPassphraseFile, or --passphrase-file)")
        }
        guard let line = try Self.lines(of: passphraseFile).first else {
            throw BackupError("the passphrase file \(passphraseFile) is empty")
        }
        return line.precomposedStringWithCanonicalMapping
    }

    /// The file has lines `NAME=VALUE`, and others count for nothing.
    private func variables() throws -> [String: String] {
        guard let credentialsFile else { return ProcessInfo.processInfo.environment }
        let pairs = try Self.lines(of: credentialsFile).compactMap { line in
            line.wholeMatch(of: /(?:export )?(\w+)\s*=\s*["']?(.*?)["']?/).map {
                ($0.1.uppercased(), String($0.2))
            }
        }
        return try Dictionary(pairs.filter { $0.0.hasPrefix("AWS_") && !$0.1.isEmpty }) { _, _ in
            throw BackupError("\(credentialsFile) has several keys or profiles: keep one")
        }
    }

    /// Those that are not empty, without what editors add.
    private static func lines(of path: String) throws -> [String] {
        let text: String
        do { text = try TextFile.read(path) } catch { throw BackupError(error.description) }
        return text.split(whereSeparator: \.isNewline)
            .map { $0.trimmingCharacters(in: [" ", "\t"]) }.filter { !$0.isEmpty }
    }
}
