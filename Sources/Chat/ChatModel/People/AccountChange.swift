package import Bytes

/// A change to an account that exists.
package enum AccountChange: Equatable, Portable {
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

    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = try reader.read(Self.setPassword)
        case 2: self = .signOut
        case 3: self = try reader.read(Self.setDisabled)
        case 4: self = try reader.read(Self.setOperator)
        case 5: self = try reader.read(Self.setWriters)
        case 6: self = try reader.read(Self.setAdders)
        case 7: self = try reader.read(Self.delete)
        case 8: self = .endGuest
        case 9: self = .list
        case 10: self = try reader.read(Self.finishChores)
        case 11: self = try reader.read(Self.signIn)
        case 12: self = try reader.read(Self.renewGrant)
        case 13: self = try reader.read(Self.takeOver)
        case 14: self = try reader.read(Self.setEncryptionOffered)
        case 15: self = try reader.read(Self.sparingPrograms)
        case 16: self = try reader.read(Self.setRestricted)
        default: throw reader.unknown("account change")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .setPassword(let credential, let device): writer.write(kind: 1, credential, device)
        case .signOut: writer.write(kind: 2)
        case .setDisabled(let isOn): writer.write(kind: 3, isOn)
        case .setOperator(let isOn): writer.write(kind: 4, isOn)
        case .setWriters(let circle): writer.write(kind: 5, circle)
        case .setAdders(let circle): writer.write(kind: 6, circle)
        case .delete(let erasesMessages): writer.write(kind: 7, erasesMessages)
        case .endGuest: writer.write(kind: 8)
        case .list: writer.write(kind: 9)
        case .finishChores(let dueMs): writer.write(kind: 10, dueMs)
        case .signIn(let device, let name, let grant): writer.write(kind: 11, device, name, grant)
        case .renewGrant(let grant, let dueMs): writer.write(kind: 12, grant, dueMs)
        case .takeOver(let credential): writer.write(kind: 13, credential)
        case .setEncryptionOffered(let isOn): writer.write(kind: 14, isOn)
        case .sparingPrograms(let dismissal): writer.write(kind: 15, dismissal)
        case .setRestricted(let isOn): writer.write(kind: 16, isOn)
        }
    }
}
