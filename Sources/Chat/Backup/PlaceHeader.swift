import Bytes
import Platform
import Secrets

/// What the object `FORMAT` and its copies say.
struct PlaceHeader {
    /// Both are empty without a passphrase.
    private var salt: [UInt8] = []
    private var proof: [UInt8] = []

    /// The header of a new place.
    init(passphrase: String?, random: any RandomSource) {
        guard let passphrase else { return }
        salt = random.bytes(PasswordHash.saltBytes)
        proof = Self.proof(of: derive(passphrase))
    }

    /// The header of a place that is not encrypted.
    private init() {}

    /// Returns nil when the store has neither a header nor a backup.
    static func read(_ store: any ObjectStore) throws -> PlaceHeader? {
        var isThere = false
        for name in BackupFormat.headers {
            guard let stored = try store.readOrEmpty(name) else { continue }
            isThere = true
            let bytes = Array(stored.dropLast(8))
            guard bytes.starts(with: BackupFormat.magic),
                stored.suffix(8) == Repository.checksum(bytes, "FORMAT")[...]
            else { continue }
            return try ByteReader.readAll(Array(bytes.dropFirst(8))) { reader in
                guard try reader.readByte() == BackupFormat.version else {
                    throw BackupError("\(store.place) was written by a later release: use that one")
                }
                var header = PlaceHeader()
                header.salt = try reader.readPrefixedBytes()
                header.proof = try reader.readPrefixedBytes()
                return header
            }
        }
        let names = try store.backups()
        // Without a passphrase there is no salt, so the header holds nothing that is needed.
        for name in names.flatMap(\.objects) {
            guard let stored = try store.readOrEmpty(name) else { continue }
            let sum = Repository.checksum(Array(stored.dropLast(8)), name)
            if stored.suffix(8) == sum[...] { return PlaceHeader() }
        }
        if !isThere, names.isEmpty { return nil }
        throw BackupError(
            "\(store.place)/FORMAT and its copies are \(isThere ? "damaged" : "missing"), and "
                + "nothing there can be decrypted without one: put one back, or back up to a new "
                + "place")
    }

    /// The bytes of each copy.
    var stored: [UInt8] {
        var writer = ByteWriter()
        writer.write(raw: BackupFormat.magic + [BackupFormat.version])
        writer.write(prefixed: salt)
        writer.write(prefixed: proof)
        return writer.bytes + Repository.checksum(writer.bytes, "FORMAT")
    }

    /// Returns nil for a place that is not encrypted.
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
