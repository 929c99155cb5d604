import Bytes

/// A member's signed statement of who gets the key of one key epoch.
package struct KeyEpochRecord: Equatable, Sendable {
    /// Somebody whom a record lists.
    package struct Member: Equatable, Sendable {
        /// Who.
        package var user: UserID
        /// The identity for which the key is wrapped, and with which they sign.
        package var identity: PublicIdentity

        package init(user: UserID, identity: PublicIdentity) {
            self.user = user
            self.identity = identity
        }
    }

    /// Most members of a record, and so of an encrypted group.
    package static let membersMax = 100
    /// Bytes of a record's hash, and of its commitment.
    package static let hashBytes = 32
    /// Bytes of a signature: r and s.
    package static let signatureBytes = 64
    /// What the first record names as the hash of the one before.
    package static let noHash = [UInt8](repeating: 0, count: hashBytes)
    private static let version: UInt8 = 1

    /// The whole record, as it was signed and posted.
    package let bytes: [UInt8]
    /// Whose key epoch it is.
    package let conversation: ConversationID
    /// Counts from 1.
    package let number: UInt32
    /// The hash of the key epoch before.
    package let previousHash: [UInt8]
    /// One of ``members``.
    package let signer: Member
    /// Lets each member check that they got the same key.
    package let commitment: [UInt8]
    /// Strictly ascending by user.
    package let members: [Member]

    /// Nil unless the bytes have the layout of a record that lists its signer.
    package init?(_ bytes: [UInt8]) {
        let record = try? ByteReader.readAll(bytes) { try Self(bytes, from: &$0) }
        guard let record else { return nil }
        self = record
    }

    private init(_ bytes: [UInt8], from reader: inout ByteReader) throws(DecodeError) {
        self.bytes = bytes
        guard try reader.readByte() == Self.version else {
            throw .invalid(offset: 0, what: "record version")
        }
        conversation = try reader.readID()
        number = UInt32(bigEndian: try reader.readFixed(UInt32.self))
        guard number >= 1 else { throw .invalid(offset: reader.offset - 4, what: "number") }
        previousHash = Array(try reader.readRaw(Self.hashBytes))
        let (signerOffset, signerID) = (reader.offset, try reader.readID(UserID.self))
        commitment = Array(try reader.readRaw(Self.hashBytes))
        members = try Self.readMembers(&reader)
        guard let signer = members.first(where: { $0.user == signerID }) else {
            throw .invalid(offset: signerOffset, what: "signer")
        }
        self.signer = signer
        _ = try reader.readRaw(Self.signatureBytes)
    }

    private static func readMembers(_ reader: inout ByteReader) throws(DecodeError) -> [Member] {
        let count = Int(try reader.readByte())
        guard count <= membersMax else { throw .invalid(offset: reader.offset - 1, what: "count") }
        var members: [Member] = []
        for _ in 0..<count {
            let (start, user) = (reader.offset, try reader.readID(UserID.self))
            let points = Array(try reader.readRaw(PublicIdentity.byteCount))
            guard let identity = PublicIdentity(points),
                members.last.map({ $0.user < user }) ?? true
            else { throw .invalid(offset: start, what: "member") }
            members.append(Member(user: user, identity: identity))
        }
        return members
    }

    /// A record without its signature. The signer signs ``EncryptionLabel/epoch`` and these bytes.
    ///
    /// - Parameter members: in any order.
    package static func body(
        conversation: ConversationID, number: UInt32, previousHash: [UInt8], signer: UserID,
        commitment: [UInt8], members: [Member]
    ) -> [UInt8] {
        var writer = ByteWriter(capacity: 512)
        writer.write(version)
        writer.write(id: conversation)
        writer.write(fixed: number.bigEndian)
        writer.write(raw: previousHash)
        writer.write(id: signer)
        writer.write(raw: commitment)
        writer.write(UInt8(clamping: members.count))
        for member in members.sorted(by: { $0.user < $1.user }) {
            writer.write(id: member.user)
            writer.write(raw: member.identity.bytes)
        }
        return writer.bytes
    }

    /// What the signature covers. The record's hash is the SHA-256 of these bytes.
    package var signedBytes: [UInt8] {
        EncryptionLabel.epoch.bytes + bytes.dropLast(Self.signatureBytes)
    }

    /// The signer's.
    package var signature: [UInt8] { Array(bytes.suffix(Self.signatureBytes)) }

    /// The identity with which a user is listed; nil if they are not.
    package func identity(of user: UserID) -> PublicIdentity? {
        members.first { $0.user == user }?.identity
    }
}
