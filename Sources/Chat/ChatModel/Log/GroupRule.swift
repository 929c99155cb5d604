package import Bytes

/// A switch that the owners of a group set.
package enum GroupRule: Equatable, Portable {
    /// Newcomers read what is said from now on.
    case openHistory(Bool)
    /// Everyone but guests can find, read and join the group.
    case open(Bool)
    /// Only admins and owners write.
    case adminsOnly(Bool)
    /// All members, present and later ones, read from the first entry.
    case openPast
    /// Where only admins write, all members reply in threads.
    case membersReply(Bool)

    /// Twice the number of the switch, plus 1 if it is on.
    var byte: UInt8 {
        switch self {
        case .openHistory(let isOn): isOn ? 1 : 0
        case .open(let isOn): isOn ? 3 : 2
        case .adminsOnly(let isOn): isOn ? 5 : 4
        case .openPast: 7
        case .membersReply(let isOn): isOn ? 9 : 8
        }
    }

    init?(byte: UInt8) {
        switch byte {
        case 0, 1: self = .openHistory(byte == 1)
        case 2, 3: self = .open(byte == 3)
        case 4, 5: self = .adminsOnly(byte == 5)
        case 7: self = .openPast
        case 8, 9: self = .membersReply(byte == 9)
        default: return nil
        }
    }

    package init(from reader: inout ByteReader) throws(DecodeError) {
        guard let rule = Self(byte: try reader.readByte()) else { throw reader.unknown("rule") }
        self = rule
    }

    package func write(to writer: inout ByteWriter) { writer.write(byte) }
}
