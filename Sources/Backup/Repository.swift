import Bytes
import ChatModel
package import Platform
import Secrets

/// The backups in one place. Each object is checked, or encrypted, together with its name.
///
/// Layout: docs/formats/backups.md.
package final class Repository {
    let store: any ObjectStore
    private let random: any RandomSource
    /// Nil: not encrypted.
    private let key: [UInt8]?

    /// Opens the backups in a store; with `isWriting` it takes the lock until ``close()``, and
    /// makes an empty store a place for backups.
    package init(
        _ store: any ObjectStore, passphrase: String?, isWriting: Bool, random: any RandomSource
    ) throws {
        (self.store, self.random) = (store, random)
        if isWriting { try store.lock() }
        do {
            let header =
                try Header.read(store)
                ?? Header.create(store, passphrase, isWriting: isWriting, random: random)
            key = try header.key(for: passphrase, at: store.place)
        } catch {
            store.unlock()
            throw error
        }
    }

    /// Lets other writers in.
    package func close() { store.unlock() }

    /// For people.
    package var place: String { store.place }

    /// Whether it has a passphrase.
    package var isEncrypted: Bool { key != nil }

    /// The complete backups, oldest first.
    package func backups() throws -> [BackupName] {
        try store.list("backups").compactMap(BackupName.init(object:)).sorted()
    }

    /// Throws a ``BackupError`` of kind `damaged` when it can't be read for good.
    package func manifest(_ name: BackupName) throws -> BackupManifest {
        try read(name.object, BackupManifest.init(decoding:))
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

    fileprivate static func checksum(_ bytes: [UInt8], _ name: String) -> [UInt8] {
        let sum = Checksum.xxh3(bytes, seed: Checksum.xxh3(Array(name.utf8)))
        return withUnsafeBytes(of: sum.littleEndian) { Array($0) }
    }
}

/// What the object `FORMAT` says.
private struct Header {
    /// Both are empty without a passphrase.
    var salt: [UInt8] = []
    var proof: [UInt8] = []

    /// Nil when there is none.
    static func read(_ store: any ObjectStore) throws -> Header? {
        var isThere = false
        for name in BackupFormat.headers {
            guard let stored = try store.read(name) else { continue }
            isThere = true
            let bytes = Array(stored.dropLast(8))
            guard bytes.starts(with: BackupFormat.magic),
                stored.suffix(8) == Repository.checksum(bytes, "FORMAT")[...]
            else { continue }
            return try ByteReader.readAll(Array(bytes.dropFirst(8))) { reader in
                guard try reader.readByte() == BackupFormat.version else {
                    throw BackupError("\(store.place) was written by a later release: use that one")
                }
                return Header(
                    salt: try reader.readPrefixedBytes(), proof: try reader.readPrefixedBytes())
            }
        }
        if isThere { throw BackupError("\(store.place)/FORMAT and its copy are damaged") }
        return nil
    }

    static func create(
        _ store: any ObjectStore, _ passphrase: String?, isWriting: Bool, random: any RandomSource
    ) throws -> Header {
        guard isWriting else {
            throw BackupError(
                "\(store.place) holds no backups: name the very place that they were written to")
        }
        // Old backups are deleted, so nothing else may be mistaken for a part of them.
        guard try store.isEmpty() else {
            throw BackupError("\(store.place) holds other files: name an empty or a new place")
        }
        var header = Header()
        if let passphrase {
            header.salt = random.bytes(PasswordHash.saltBytes)
            header.proof = Self.proof(of: header.derive(passphrase))
        }
        var writer = ByteWriter()
        writer.write(raw: BackupFormat.magic + [BackupFormat.version])
        writer.write(prefixed: header.salt)
        writer.write(prefixed: header.proof)
        for name in BackupFormat.headers {
            try store.write(name, writer.bytes + Repository.checksum(writer.bytes, "FORMAT"))
            try store.flush()
        }
        return header
    }

    func key(for passphrase: String?, at place: String) throws -> [UInt8]? {
        switch (salt.count == PasswordHash.saltBytes, passphrase) {
        case (false, nil): return nil
        case (false, _):
            throw BackupError(
                "the backups in \(place) are not encrypted: give no passphrase, or begin encrypted "
                    + "ones in a new place")
        case (true, nil):
            throw BackupError("the backups in \(place) are encrypted: give their passphrase")
        case (true, let passphrase?):
            let key = derive(passphrase)
            guard HMAC.isEqual(Self.proof(of: key), proof) else {
                throw BackupError("this is not the passphrase of the backups in \(place)")
            }
            return key
        }
    }

    /// The cost is a part of the format.
    private func derive(_ passphrase: String) -> [UInt8] {
        let cost = PasswordHash.Cost(logN: 15, r: 8, p: 3)
        return PasswordHash.credential(password: passphrase, salt: salt, cost: cost).suffix(32)
    }

    private static func proof(of key: [UInt8]) -> [UInt8] {
        HMAC.sha256(key: key, Array("proof".utf8))
    }
}
