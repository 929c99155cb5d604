import Bytes
import Foundation
import Glibc
import NIOCore

/// A person's XMPP stream over plain TCP (RFC 6120). It signs in with SASL PLAIN, binds a resource,
/// sends its presence, and joins its rooms (XEP-0045). A message's number travels in its
/// `id`, which both servers pass on and archive.
class XMPPLink: Link {
    static let host = "localhost"
    static let rooms = "conference.localhost"
    /// The room of the group scene.
    static let everybody: String = "all@" + rooms
    static let password = "secret"
    /// Precedes the 16 digits of a message's number. No text has it.
    static let idPrefix = "bench-"

    private enum Stage {
        case signingIn
        case binding
        case joining
        case open
    }

    private let person: Int
    private let scene: Scene
    /// Its addresses in the rooms that it joins.
    private let seats: [String]
    private var joinedCount: Int = 0
    private var stage = Stage.signingIn

    init(person: Int, scene: Scene, seats: [String] = [], report: @escaping (LinkEvent) -> Void) {
        self.person = person
        self.scene = scene
        self.seats = seats
        super.init(report: report)
    }

    static func user(_ person: Int) -> String { "user\(person)@\(host)" }

    /// It is in all its rooms.
    func didJoin() {}

    func deliver(_ number: UInt64) { tell(.delivered(number)) }

    func refuse(_ number: UInt64, reason: String) { tell(.refused(number, reason: reason)) }

    /// A stanza has come that is none of the numbered messages.
    func takeOther(_ stanza: ByteBuffer) {}

    override func begin() {
        say(
            """
            <stream:stream to='\(Self.host)' version='1.0' xmlns='jabber:client' \
            xmlns:stream='http://etherx.jabber.org/streams'>
            """)
    }

    override func keepAlive() {
        if stage == .open { say(" ") }
    }

    override func send(_ number: UInt64) {
        // The same choice among the others as a link to Magpie makes.
        let other = Int(SplitMix64.mix(number) % UInt64(scene.people - 1))
        let address =
            scene.kind == .group
            ? "type='groupchat' to='\(Self.everybody)'"
            : "type='chat' to='\(Self.user(other < person ? other : other + 1))'"
        write { output in
            output.writeString("<message \(address) id='\(Self.idPrefix)")
            output.writeBytes(number.hexDigits)
            output.writeStaticString("'><body>")
            output.writeBytes(Bodies.body(number))
            output.writeStaticString("</body></message>")
        }
    }

    func say(_ text: String) { write { $0.writeString(text) } }

    override func receive() throws {
        while let stanza = input.readStanza() {
            if stanza.readableBytesView.starts(with: "<message".utf8) {
                takeMessage(stanza)
            } else {
                try negotiate(String(buffer: stanza))
                takeOther(stanza)
            }
        }
    }

    private func takeMessage(_ stanza: ByteBuffer) {
        guard let start = stanza.index(after: Self.idPrefix),
            let number = UInt64(hexDigits: stanza.readableBytesView.dropFirst(start).prefix(16))
        else { return takeOther(stanza) }
        if stanza.index(after: "type='error'") == nil {
            deliver(number)
        } else {
            refuse(number, reason: String(String(buffer: stanza).suffix(200)))
        }
    }

    private func negotiate(_ stanza: String) throws {
        let name = stanza.dropFirst().prefix { !" />".contains($0) }
        if name == "stream:error" || name == "failure" || stanza.contains("type='error'") {
            throw ProtocolError("the server says \(stanza.prefix(300))")
        }
        switch (stage, name) {
        case (.signingIn, "stream:features"):
            let proof = Data("\0user\(person)\0\(Self.password)".utf8).base64EncodedString()
            say("<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>\(proof)</auth>")
        case (.signingIn, "success"):
            stage = .binding
            begin()
        case (.binding, "stream:features"):
            say("<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>")
        case (.binding, "iq"):
            stage = .joining
            say("<presence/>")
            for seat in seats {
                say(
                    """
                    <presence to='\(seat)'><x xmlns='http://jabber.org/protocol/muc'>\
                    <history maxstanzas='0'/></x></presence>
                    """)
            }
        // The server reflects one's own presence, and a room marks it with status 110.
        case (.joining, "presence") where seats.isEmpty || stanza.contains("code='110'"):
            joinedCount += 1
            guard joinedCount >= seats.count else { return }
            stage = .open
            didJoin()
            tell(.opened)
        default: break
        }
    }
}

extension ByteBuffer {
    /// The next child of an XML stream, or nil until it is whole. Declarations and the stream's
    /// own tags are skipped. Not a parser: it relies on servers to escape `>` in attributes.
    mutating func readStanza() -> ByteBuffer? {
        var (start, offset, depth) = (0, 0, 0)
        while let open = index(after: "<", from: offset), let end = index(after: ">", from: open) {
            offset = end
            let tag = readableBytesView.dropFirst(open).prefix(end - 1 - open)
            if depth == 0 {
                if tag.first == UInt8(ascii: "?") || tag.first == UInt8(ascii: "/") { continue }
                if tag.starts(with: "stream:stream".utf8) { continue }
                start = open - 1
            }
            if tag.first == UInt8(ascii: "/") {
                depth -= 1
            } else if tag.last != UInt8(ascii: "/") {
                depth += 1
            }
            if depth == 0 {
                moveReaderIndex(forwardBy: start)
                return readSlice(length: end - start)
            }
        }
        return nil
    }

    /// How many readable bytes lie before the end of the first `text` from `offset` on.
    func index(after text: String, from offset: Int = 0) -> Int? {
        var text = text
        return text.withUTF8 { wanted in
            withUnsafeReadableBytes { bytes in
                guard let base = bytes.baseAddress, let first = wanted.baseAddress else {
                    return nil
                }
                var place = offset
                while bytes.count - place >= wanted.count,
                    let found = memchr(base + place, Int32(first.pointee), bytes.count - place)
                {
                    place = UnsafeRawPointer(found) - base
                    guard bytes.count - place >= wanted.count else { break }
                    if memcmp(found, first, wanted.count) == 0 { return place + wanted.count }
                    place += 1
                }
                return nil
            }
        }
    }
}
