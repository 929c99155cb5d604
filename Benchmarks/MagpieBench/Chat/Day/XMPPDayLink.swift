import Foundation
import NIOCore

/// The working day in XMPP: groups are rooms, typing is a chat state (XEP-0085), marks are chat
/// markers (XEP-0333), reactions are those of XEP-0444, and pages come from the archive (XEP-0313).
///
/// Markers carry the hint `no-store` (XEP-0334). Prosody would otherwise commit each of them, and
/// ejabberd stores none by itself.
final class XMPPDayLink: XMPPLink, DayLink {
    private let client: DayClient
    /// After a reconnect, the time from which the archives may have something that it has missed.
    private let missedSince: String?

    init(
        _ client: DayClient, scene: Scene, attempt: Int, report: @escaping (LinkEvent) -> Void
    ) {
        self.client = client
        // An archive may count in whole seconds.
        missedSince = attempt == 0 ? nil : Date(timeIntervalSinceNow: -2).ISO8601Format()
        let groups = client.conversations.filter {
            client.day.partner(of: client.person, in: $0) == nil
        }
        // A room may not have noticed yet that the last connection has ended.
        let seats = groups.map { "\(XMPPDayLink.room($0))/user\(client.person)-\(attempt)" }
        super.init(person: client.person, scene: scene, seats: seats, report: report)
    }

    // MARK: Out

    override func send(_ number: UInt64) {
        let address = address(client.day.message(number).conversation)
        write { output in
            output.writeString("<message \(address) id='\(Self.idPrefix)")
            output.writeBytes(number.hexDigits)
            output.writeStaticString("'><body>")
            for byte in client.day.text(number) {
                switch byte {
                case UInt8(ascii: "<"): output.writeStaticString("&lt;")
                case UInt8(ascii: ">"): output.writeStaticString("&gt;")
                case UInt8(ascii: "&"): output.writeStaticString("&amp;")
                default: output.writeInteger(byte)
                }
            }
            output.writeStaticString("</body><markable xmlns='urn:xmpp:chat-markers:0'/></message>")
        }
    }

    /// The client's own pings keep the stream alive.
    override func keepAlive() {}

    func ping() {
        say("<iq type='get' id='ping' to='\(Self.host)'><ping xmlns='urn:xmpp:ping'/></iq>")
    }

    /// A room sends its occupants everything, whatever they look at.
    func show(_ conversation: Int, leaving previous: Int?) {}

    func load(_ conversation: Int) {
        if let partner = client.day.partner(of: client.person, in: conversation) {
            query(nil, field: ("with", Self.user(partner)))
        } else {
            query(conversation, field: nil)
        }
    }

    func type(in conversation: Int) {
        // Nobody is there, and the server would answer with an error.
        guard client.day.onlineCount(in: conversation) > 1 else { return }
        say("<composing xmlns='http://jabber.org/protocol/chatstates'/>", in: conversation)
    }

    func mark(_ conversations: [Int]) {
        for conversation in conversations {
            guard let own = client.marks[conversation] else { continue }
            let kind = own.read == own.delivered ? "displayed" : "received"
            say(
                "<\(kind) xmlns='urn:xmpp:chat-markers:0' \(Self.reference(own.message))/>"
                    + "<no-store xmlns='urn:xmpp:hints'/>", in: conversation)
        }
    }

    func react(to number: UInt64, at position: UInt64, in conversation: Int) {
        say(
            "<reactions xmlns='urn:xmpp:reactions:0' \(Self.reference(number))>"
                + "<reaction>\(DayClient.emoji)</reaction></reactions>"
                + "<store xmlns='urn:xmpp:hints'/>", in: conversation)
    }

    private func say(_ children: String, in conversation: Int) {
        say("<message \(address(conversation))>\(children)</message>")
    }

    /// Asks for the newest page of a room's archive, or without a room of the person's own.
    private func query(_ room: Int?, field: (name: String, value: String)?) {
        let archive = room.map { " to='\(Self.room($0))'" } ?? ""
        let form = field.map { name, value in
            """
            <x xmlns='jabber:x:data' type='submit'>\
            <field var='FORM_TYPE' type='hidden'><value>urn:xmpp:mam:2</value></field>\
            <field var='\(name)'><value>\(value)</value></field></x>
            """
        }
        say(
            """
            <iq type='set' id='load'\(archive)><query xmlns='urn:xmpp:mam:2'>\(form ?? "")\
            <set xmlns='http://jabber.org/protocol/rsm'><max>\(DayClient.pageSize)</max><before/>\
            </set></query></iq>
            """)
    }

    private func address(_ conversation: Int) -> String {
        client.day.partner(of: client.person, in: conversation)
            .map { "type='chat' to='\(Self.user($0))'" }
            ?? "type='groupchat' to='\(Self.room(conversation))'"
    }

    private static func room(_ conversation: Int) -> String { "group\(conversation)@\(rooms)" }

    /// Only clients read it. It lacks ``idPrefix``, by which messages are told from other stanzas.
    private static func reference(_ number: UInt64) -> String {
        "id='about-\(String(decoding: number.hexDigits, as: UTF8.self))'"
    }

    // MARK: In

    override func didJoin() {
        if let missedSince {
            query(nil, field: ("start", missedSince))
            for conversation in client.conversations
            where client.day.partner(of: client.person, in: conversation) == nil {
                query(conversation, field: ("start", missedSince))
            }
        }
        client.attach(self)
    }

    override func deliver(_ number: UInt64) {
        if client.receive(number, at: client.nextPosition) { super.deliver(number) }
    }

    /// Prosody archives a message to somebody who is offline, and then says that nobody has got it.
    override func refuse(_ number: UInt64, reason: String) {
        let conversation = client.day.message(number).conversation
        if client.day.onlineCount(in: conversation) > 1 { super.refuse(number, reason: reason) }
    }

    override func takeOther(_ stanza: ByteBuffer) {
        // A stanza that the server returns has reached nobody.
        guard stanza.index(after: "<error") == nil else { return }
        let signal: DayClient.Signal? =
            if stanza.index(after: "urn:xmpp:chat-markers") != nil {
                .marks
            } else if stanza.index(after: "<composing") != nil {
                .typings
            } else if stanza.index(after: "<forwarded") != nil {
                nil
            } else if stanza.index(after: "<reactions") != nil {
                .reactions
            } else {
                stanza.index(after: "<fin") == nil ? nil : .pages
            }
        if let signal { client.heard[signal, default: 0] += 1 }
    }
}
