import Bytes
import ChatModel
package import Platform
import Secrets

/// The backups in one place. Each object is checked, or encrypted, together with its name.
///
/// Layout: docs/formats/backups.md.
package final class Repository {
    /// What is asked again and again of a manifest.
    struct Summary {
        let origin: Origin
        let hasAllRows: Bool
    }

    let store: any ObjectStore
    let header: PlaceHeader
    private let random: any RandomSource
    /// Nil: not encrypted.
    private let key: [UInt8]?
    /// The value is nil for a damaged manifest.
    private var summaries: [BackupName: Summary?] = [:]

    /// Opens the backups in a store; with `isWriting` it takes the lock until ``close()``, and
    /// makes an empty store a place for backups. A store that is refused stays untouched.
    package init(
        _ store: any ObjectStore, passphrase: String?, isWriting: Bool, random: any RandomSource
    ) throws {
        (self.store, self.random) = (store, random)
        if let found = try PlaceHeader.read(store) {
            (header, key) = (found, try found.key(for: passphrase, at: store.place))
            if isWriting { try store.lock() }
            return
        }
        guard isWriting else {
            throw BackupError(
                "\(store.place) holds no backups: name the very place that they were written to")
        }
        try Self.requireEmpty(store)
        try store.lock()
        do {
            // Another writer may have begun the place meanwhile.
            let header = try PlaceHeader.read(store) ?? Self.begin(store, passphrase, random)
            (self.header, key) = (header, try header.key(for: passphrase, at: store.place))
        } catch {
            store.unlock()
            throw error
        }
    }

    /// Old backups are deleted, so nothing else may be mistaken for a part of them.
    package static func requireEmpty(_ store: any ObjectStore) throws {
        guard try store.isEmpty() else {
            throw BackupError("\(store.place) holds other files: name an empty or a new place")
        }
    }

    private static func begin(
        _ store: any ObjectStore, _ passphrase: String?, _ random: any RandomSource
    ) throws -> PlaceHeader {
        let header = PlaceHeader(passphrase: passphrase, random: random)
        for name in BackupFormat.headers {
            try store.write(name, header.stored)
            try store.flush()
        }
        return header
    }

    /// Lets other writers in.
    package func close() { store.unlock() }

    /// For people.
    package var place: String { store.place }

    /// Whether it has a passphrase.
    package var isEncrypted: Bool { key != nil }

    /// Whether deleting has turned out only to hide objects.
    package var keepsRemoved: Bool { store.keepsRemoved }

    /// The complete backups, oldest first.
    package func backups() throws -> [BackupName] { try store.backups() }

    /// Throws a ``BackupError`` of kind `damaged` when neither copy can be read.
    package func manifest(_ name: BackupName) throws -> BackupManifest {
        var bytes: [UInt8] = []
        if let fault = try Self.fault({ bytes = try read(name.object) { $0 } }),
            try Self.fault({ bytes = try read(name.copy) { $0 } }) != nil
        {
            throw BackupError(fault, .damaged)
        }
        // The bytes are as they were written, so nobody must take them for damage and discard them.
        guard let manifest = try? BackupManifest(unpacking: bytes) else {
            throw BackupError("\(place)/\(name.object) is of a later release: use that one")
        }
        return manifest
    }

    /// Returns nil when the manifest is damaged.
    package func origin(of name: BackupName) throws -> Origin? { try summary(of: name)?.origin }

    func summary(of name: BackupName) throws -> Summary? {
        if let known = summaries[name] { return known }
        var summary: Summary?
        _ = try Self.fault {
            let manifest = try manifest(name)
            summary = Summary(origin: manifest.origin, hasAllRows: manifest.skipped.isEmpty)
        }
        summaries[name] = .some(summary)
        return summary
    }

    // MARK: Objects

    func write(_ name: String, _ bytes: [UInt8]) throws {
        guard let key else { return try store.write(name, bytes + Self.checksum(bytes, name)) }
        let nonce = random.bytes(12)
        try store.write(
            name, nonce + AESGCM.seal(bytes, key: key, nonce: nonce, context: Array(name.utf8)))
    }

    func read<Value>(_ name: String, _ decode: ([UInt8]) throws -> Value) throws -> Value {
        guard let stored = try store.read(name) else {
            throw BackupError("\(place)/\(name) is missing", .damaged)
        }
        guard let bytes = open(stored, name), let value = try? decode(bytes) else {
            throw BackupError("\(place)/\(name) is damaged", .damaged)
        }
        return value
    }

    /// The sentence for an object that is missing or damaged; nil for a sound one.
    func fault(of name: String) throws -> String? { try Self.fault { try read(name) { _ in } } }

    /// The sentence for the damage that a read meets, if any. Other errors are thrown.
    static func fault(_ read: () throws -> Void) throws -> String? {
        do {
            try read()
            return nil
        } catch let error as BackupError where error.kind == .damaged {
            return error.description
        }
    }

    private func open(_ stored: [UInt8], _ name: String) -> [UInt8]? {
        guard let key else {
            let bytes = Array(stored.dropLast(8))
            return stored.suffix(8) == Self.checksum(bytes, name)[...] ? bytes : nil
        }
        guard stored.count >= 12 else { return nil }
        return AESGCM.open(
            stored.dropFirst(12), key: key, nonce: Array(stored.prefix(12)),
            context: Array(name.utf8))
    }

    /// Under the key, so that a name tells nothing about encrypted rows.
    func id(ofPart bytes: [UInt8]) -> PartID {
        PartID(hash: HMAC.sha256(key: HMAC.sha256(key: key ?? [0], Array("parts".utf8)), bytes))
    }

    static func checksum(_ bytes: [UInt8], _ name: String) -> [UInt8] {
        let sum = Checksum.xxh3(bytes, seed: Checksum.xxh3(Array(name.utf8)))
        return withUnsafeBytes(of: sum.littleEndian) { Array($0) }
    }
}
