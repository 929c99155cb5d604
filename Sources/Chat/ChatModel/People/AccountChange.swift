import Bytes

/// A change to an account that exists.
package enum AccountChange: Equatable, Sendable {
    /// Signs all devices out but the one that asked, if any.
    case setPassword(credential: [UInt8], keeping: DeviceID?)
    case signOut
    case setDisabled(Bool)
    case setOperator(Bool)
    case setWriters(Circle)
    case setAdders(Circle)
    case delete(erasesMessages: Bool)
    /// Deletes a guest whose time is over. Their messages keep their name.
    case endGuest
    /// Enters an account of the first release in the directory.
    case list
    /// The chores that were due at this time are done.
    case finishChores(dueMs: Milliseconds)
    /// Signs a device in on the provider's word.
    case signIn(DeviceID, name: String, Grant)
    /// Replaces the grant that was due at a time, unless a sign-in has done so since. Without a
    /// new one, all devices are signed out.
    case renewGrant(Grant?, dueMs: Milliseconds)
    /// Gives an imported account its first password.
    case takeOver(credential: [UInt8])
    case setEncryptionOffered(Bool)
    /// Dismisses it, but keeps the bots and webhooks whose secrets it knows.
    case sparingPrograms(Dismissal)
    /// Imposes or lifts the ``Account/restriction``.
    case setRestricted(Bool)

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1:
            self = .setPassword(
                credential: try reader.readPrefixedBytes(), keeping: try reader.readOptionalID())
        case 2: self = .signOut
        case 3: self = .setDisabled(try reader.readFlag())
        case 4: self = .setOperator(try reader.readFlag())
        case 5: self = .setWriters(try reader.readCase())
        case 6: self = .setAdders(try reader.readCase())
        case 7: self = .delete(erasesMessages: try reader.readFlag())
        case 8: self = .endGuest
        case 9: self = .list
        case 10: self = .finishChores(dueMs: try reader.readVarint())
        case 11:
            self = .signIn(
                try reader.readID(), name: try reader.readText(), try Grant(from: &reader))
        case 12:
            let grant = try reader.readFlag() ? try Grant(from: &reader) : nil
            self = .renewGrant(grant, dueMs: try reader.readVarint())
        case 13: self = .takeOver(credential: try reader.readPrefixedBytes())
        case 14: self = .setEncryptionOffered(try reader.readFlag())
        case 15: self = .sparingPrograms(try reader.readCase())
        case 16: self = .setRestricted(try reader.readFlag())
        default: throw .invalid(offset: reader.offset - 1, what: "account change")
        }
    }

    private var kind: UInt8 {
        switch self {
        case .setPassword: 1
        case .signOut: 2
        case .setDisabled: 3
        case .setOperator: 4
        case .setWriters: 5
        case .setAdders: 6
        case .delete: 7
        case .endGuest: 8
        case .list: 9
        case .finishChores: 10
        case .signIn: 11
        case .renewGrant: 12
        case .takeOver: 13
        case .setEncryptionOffered: 14
        case .sparingPrograms: 15
        case .setRestricted: 16
        }
    }

    func write(to writer: inout ByteWriter) {
        writer.write(kind)
        switch self {
        case .signOut, .endGuest, .list: break
        case .setPassword(let credential, let device):
            writer.write(prefixed: credential)
            writer.write(optionalID: device)
        case .setDisabled(let flag), .setOperator(let flag), .delete(let flag),
            .setEncryptionOffered(let flag), .setRestricted(let flag):
            writer.write(flag: flag)
        case .setWriters(let circle), .setAdders(let circle): writer.write(circle.rawValue)
        case .sparingPrograms(let dismissal): writer.write(dismissal.rawValue)
        case .takeOver(let credential): writer.write(prefixed: credential)
        case .finishChores(let dueMs): writer.write(varint: dueMs)
        case .signIn(let device, let name, let grant):
            writer.write(id: device)
            writer.write(text: name)
            grant.write(to: &writer)
        case .renewGrant(let grant, let dueMs):
            writer.write(flag: grant != nil)
            grant?.write(to: &writer)
            writer.write(varint: dueMs)
        }
    }
}
