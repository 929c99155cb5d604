import CZlib
import Secrets
package import TURN

/// A client of a `TURNServer`, which shares no code with it. A username is `room/owner/anything`.
package final class TURNCaller {
    package typealias Field = (type: UInt16, value: [UInt8])

    package let client: TURNClient
    package var username: String
    package var password: String = "secret"
    package var nonce: [UInt8]?
    package var nowMs: UInt64 = 0
    /// Of its relayed address.
    package private(set) var port: UInt16 = 0
    private let server: TURNServer
    private var transactions: UInt32 = 0

    package init(_ username: String, _ client: TURNClient, of server: TURNServer) {
        (self.username, self.client, self.server) = (username, client, server)
    }

    /// A server of the accounts that ``account(_:)`` gives.
    package static func server(_ limits: TURNLimits = TURNLimits(), secret: UInt8 = 1) -> TURNServer
    {
        TURNServer(secret: [secret], limits: limits, accounts: account)
    }

    /// Every password is "secret", and a username that ends in "old" has expired.
    package static func account(_ name: String) -> TURNAccount? {
        let parts = name.split(separator: "/").map(String.init)
        guard parts.count >= 2 else { return nil }
        return TURNAccount(
            password: "secret", room: parts[0], owner: parts[1], isExpired: parts.last == "old")
    }

    /// REQUESTED-TRANSPORT.
    package static let udp: Field = (0x19, [17, 0, 0, 0])

    /// XOR-PEER-ADDRESS.
    package static func peer(_ port: UInt16, ip: UInt32 = 0xCB00_71D9) -> Field {
        (0x12, [0, 1] + bytes(port ^ 0x2112) + bytes(ip ^ 0x2112_A442))
    }

    /// CHANNEL-NUMBER.
    package static func channel(_ number: UInt16) -> Field { (0x0C, bytes(number) + [0, 0]) }

    /// Attributes with their padding. ChannelData has the same layout.
    package static func encode(_ fields: Field...) -> [UInt8] { fields.flatMap(encode(field:)) }

    private static func encode(field: Field) -> [UInt8] {
        let padding = [UInt8](repeating: 0, count: -field.value.count & 3)
        return bytes(field.type) + bytes(UInt16(field.value.count)) + field.value + padding
    }

    private static func bytes(_ number: some FixedWidthInteger) -> [UInt8] {
        withUnsafeBytes(of: number.bigEndian) { Array($0) }
    }

    /// The value of an attribute in a well-formed message.
    package static func value(_ type: UInt16, in message: [UInt8]) -> [UInt8]? {
        var rest = message.dropFirst(20)
        while rest.count >= 4 {
            let count = Int(rest[rest.startIndex + 2]) << 8 | Int(rest[rest.startIndex + 3])
            if rest.starts(with: bytes(type)) { return Array(rest.dropFirst(4).prefix(count)) }
            rest = rest.dropFirst(4 + (count + 3) & ~3)
        }
        return nil
    }

    /// The key of its credentials.
    package var key: [UInt8] { MD5.hash(Array("\(username):magpie:\(password)".utf8)) ?? [] }

    /// A message with a fingerprint. A request is signed once there is a nonce.
    package func message(_ type: UInt16, _ fields: [Field] = [], raw: [UInt8] = []) -> [UInt8] {
        transactions += 1
        var rest = Self.bytes(UInt128(0x2112_A442) << 96 | UInt128(transactions))
        func whole(adding more: Int) -> [UInt8] {
            Self.bytes(type) + Self.bytes(UInt16(rest.count - 16 + more)) + rest
        }
        rest += fields.flatMap(Self.encode(field:)) + raw
        if let nonce, type < 0x10 {
            rest += Self.encode(
                (6, Array(username.utf8)), (0x14, Array("magpie".utf8)), (0x15, nonce))
            rest += Self.encode((8, HMAC.sha1(key: key, whole(adding: 24))))
        }
        let checked = whole(adding: 8)
        let sum = UInt32(truncatingIfNeeded: crc32_z(0, checked, checked.count)) ^ 0x5354_554E
        return checked + Self.encode((0x8028, Self.bytes(sum)))
    }

    /// Hands a packet to the server.
    package func send(_ packet: [UInt8]) -> TURNServer.Step {
        packet.withUnsafeBytes { server.receive($0, from: client, nowMs: nowMs) }
    }

    /// Who gets what because of this packet, if it is relayed.
    package func relay(_ packet: [UInt8]) -> (receiver: TURNClient, bytes: [UInt8])? {
        guard case .relay(let relayed) = send(packet) else { return nil }
        return (relayed.receiver, Self.written(relayed, from: packet))
    }

    static func written(_ relayed: RelayedPacket, from packet: [UInt8]) -> [UInt8] {
        var output = [UInt8](repeating: 0xEE, count: relayed.byteCount)
        packet.withUnsafeBytes { packet in
            output.withUnsafeMutableBytes { relayed.write(from: packet, to: $0) }
        }
        return output
    }

    /// The answer to a packet, whose nonce and relayed address it keeps. It confirms allocations.
    package func answer(to packet: [UInt8]) -> [UInt8]? {
        let answer: [UInt8]? =
            switch send(packet) {
            case .answer(let bytes): bytes
            case .ask(let name): server.confirm(name, nowMs: nowMs).first?.bytes
            default: nil
            }
        guard let answer else { return nil }
        nonce = Self.value(0x15, in: answer) ?? nonce
        if let address = Self.value(0x16, in: answer) {
            port = (UInt16(address[2]) << 8 | UInt16(address[3])) ^ 0x2112
        }
        return answer
    }

    /// The code of the error, 0 for a success, or nil without an answer.
    @discardableResult package func request(_ type: UInt16, _ fields: Field...) -> Int? {
        answer(to: message(type, fields)).map { answer in
            Self.value(9, in: answer).map { Int($0[2]) * 100 + Int($0[3]) } ?? 0
        }
    }

    /// Meets the demand for credentials, as a browser does.
    @discardableResult package func allocate() -> Int? {
        if nonce == nil { request(3, Self.udp) }
        return request(3, Self.udp)
    }
}
