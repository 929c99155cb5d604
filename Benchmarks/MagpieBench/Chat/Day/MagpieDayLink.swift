import MagpieClient
import NIOCore
import WebSocketCodec
import WireProtocol

/// The web client's socket and calls during the working day. It speaks JSON as that client does,
/// and only what release 0.5.0 understands too.
///
/// Frames are searched, not parsed. That is safe because JSON escapes the quotes in a text.
final class MagpieDayLink: MagpieSocket, DayLink {
    /// The server's identifiers, by the numbers of the script.
    struct Names {
        let users: [String]
        let conversations: [String]
    }

    /// What the web client asks after each `ready`.
    private static let paths: [String] = [
        "me", "me/account", "me/identities", "registration", "friends?limit=100",
        "blocks?limit=100", "conversations?left=true&limit=1", "conversations?left=false&limit=100",
    ]
    /// The web client watches the members that a conversation's description names.
    private static let watchedMax: Int = 100
    private static let messageCid: String = "6d616770-6965-8000-"
    private static let reactionCid: String = "6d616770-6965-8001-"

    private let client: DayClient
    private let token: String
    private let names: Names
    private let pool: HTTPClient
    /// The client's conversations, by their identifiers.
    private let numbers: [String: Int]
    /// The client is new, and the first list of its conversations is not complete yet.
    private var isListing: Bool = false

    init(
        _ client: DayClient, token: String, names: Names, pool: HTTPClient, port: Int,
        report: @escaping (LinkEvent) -> Void
    ) {
        (self.client, self.token, self.names, self.pool) = (client, token, names, pool)
        numbers = Dictionary(
            uniqueKeysWithValues: client.conversations.map { (names.conversations[$0], $0) })
        super.init(.json, port: port, seed: UInt64(client.person), report: report)
    }

    // MARK: Out

    override func send(_ number: UInt64) {
        let target = field(client.day.message(number).conversation)
        let cid = Self.cid(Self.messageCid, number)
        var frame = ByteBuffer(string: #"{"id":"\#(number)","send":{\#(target),\#(cid),"text":""#)
        for byte in client.day.text(number) {
            if byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") {
                frame.writeStaticString("\\")
            }
            frame.writeInteger(byte)
        }
        frame.writeStaticString("\"}}")
        write(.text, frame)
    }

    /// The client's own pings keep the socket alive.
    override func keepAlive() {}

    func ping() { say(#"{"id":"ping","ping":{}}"#) }

    func show(_ conversation: Int, leaving previous: Int?) {
        if let previous {
            say(#"{"unwatch":{"conversations":["\#(names.conversations[previous])"]}}"#)
        }
        let users = list(client.day.members[conversation].prefix(Self.watchedMax))
        say(#"{"watch":{"conversations":["\#(names.conversations[conversation])"],\#(users)}}"#)
    }

    func load(_ conversation: Int) {
        say(#"{"id":"load","pull":{\#(field(conversation)),"limit":\#(DayClient.pageSize)}}"#)
    }

    func type(in conversation: Int) { say(#"{"typing":{\#(field(conversation))}}"#) }

    func mark(_ conversations: [Int]) {
        let marks = conversations.map { conversation in
            let own = client.marks[conversation] ?? DayClient.Marks()
            let positions = #""delivered":\#(own.delivered),"read":\#(own.read)"#
            return #"{\#(field(conversation)),\#(positions),"keepThreads":true}"#
        }
        say(#"{"mark":{"marks":[\#(marks.joined(separator: ","))]}}"#)
    }

    func react(to number: UInt64, at position: UInt64, in conversation: Int) {
        let change = #"\#(Self.cid(Self.reactionCid, number)),"emoji":"\#(DayClient.emoji)""#
        say(#"{"id":"react","react":{\#(field(conversation)),"target":\#(position),\#(change)}}"#)
    }

    private func catchUp(_ conversation: Int, after seq: UInt64) {
        say(#"{"id":"gap","pull":{\#(field(conversation)),"after":\#(seq),"limit":200}}"#)
    }

    private func authenticate() {
        isListing = client.cursor["position"] == nil
        let have = client.marks.map { #""\#(names.conversations[$0])":\#($1.delivered)"# }
        let fields =
            client.cursor.map { #""\#($0)":"\#($1)""# }
            + [#""have":{\#(have.joined(separator: ","))}"#]
        let resume = isListing ? "" : #","resume":{\#(fields.joined(separator: ","))}"#
        say(#"{"id":"auth","auth":{"token":"\#(token)"\#(resume)}}"#)
    }

    private func greet() {
        say(#"{"activity":{"active":true}}"#)
        let partners = client.conversations.compactMap {
            client.day.partner(of: client.person, in: $0)
        }
        say(#"{"watch":{\#(list(partners))}}"#)
        guard let loop = context?.eventLoop else { return }
        for path in Self.paths {
            let call = HTTPCall("GET", "/v1/" + path, token: token)
            loop.makeFutureWithTask { [pool] in try await pool.call(call).status }
                .assumeIsolated().whenComplete { result in
                    if case .success(200) = result { return }
                    self.end("GET /v1/\(path): \(result)")
                }
        }
    }

    private func say(_ frame: String) { write(.text, ByteBuffer(string: frame)) }

    private func field(_ conversation: Int) -> String {
        #""conversation":"\#(names.conversations[conversation])""#
    }

    private func list(_ people: some Sequence<Int>) -> String {
        #""users":[\#(people.map { "\"\(names.users[$0])\"" }.joined(separator: ","))]"#
    }

    private static func cid(_ start: String, _ number: UInt64) -> String {
        let digits = String(decoding: number.hexDigits, as: UTF8.self)
        return #""cid":"\#(start)\#(digits.prefix(4))-\#(digits.dropFirst(4))""#
    }

    // MARK: In

    /// These are over nine in ten of all frames, and come in bursts of ten thousand.
    override func skim(_ frame: UnsafeRawBufferPointer) -> Bool {
        if frame.starts(with: #"{"mark":"#.utf8) {
            client.heard[.marks, default: 0] += 1
        } else if frame.starts(with: #"{"typing":"#.utf8) {
            client.heard[.typings, default: 0] += 1
        } else {
            return frame.starts(with: #"{"presence":"#.utf8)
        }
        return true
    }

    override func take(_ frame: ByteBuffer) throws {
        if frame.withUnsafeReadableBytes({ skim($0) }) { return }
        // The id of a frame comes before its body.
        let first = frame.text(after: #"{""#)
        let id = first == "id" ? frame.text(after: #":""#) : nil
        switch id == nil ? first : frame.text(after: #",""#) {
        case "entry":
            if frame.index(after: #""reaction":"#) != nil {
                client.heard[.reactions, default: 0] += 1
            }
            _ = try takeEntries(frame)
        case "sent": client.advance(try conversation(of: frame), to: seq(of: frame), isOwn: true)
        case "page":
            client.heard[.pages, default: 0] += 1
            let last = try takeEntries(frame)
            if id == "gap", frame.index(after: #""moreAfter":true"#) != nil {
                catchUp(try conversation(of: frame), after: last)
            }
        case "gap":
            let conversation = try conversation(of: frame)
            catchUp(conversation, after: client.marks[conversation]?.delivered ?? 0)
            client.advance(conversation, to: seq(of: frame, named: #""head":""#))
        case "hello":
            client.cursor["usersMs"] = client.cursor["usersMs"] ?? serverTime(in: frame)
            authenticate()
        case "ready": takeReady(frame)
        case "changed": if isListing { takeHeads(frame) }
        case "pong":
            client.cursor["usersMs"] = serverTime(in: frame)
            takePosition(frame)
        case "error":
            let reason = "the server says \(String(buffer: frame))"
            guard let number = id.flatMap({ UInt64($0) }) else { throw ProtocolError(reason) }
            tell(.refused(number, reason: reason))
        default: break
        }
    }

    private func takeReady(_ frame: ByteBuffer) {
        client.cursor["epoch"] = frame.text(after: #""epoch":""#)
        takePosition(frame)
        if isListing {
            for conversation in client.conversations { client.begin(conversation, at: 0) }
            takeHeads(frame)
        }
        greet()
        client.attach(self)
        tell(.opened)
    }

    private func takePosition(_ frame: ByteBuffer) {
        guard let position = frame.text(after: #""position":""#), !position.isEmpty else { return }
        client.cursor["position"] = position
    }

    /// In a list of changes, each head follows the identifier of its conversation.
    private func takeHeads(_ frame: ByteBuffer) {
        for conversation in client.conversations {
            guard let head = frame.text(after: #"\#(field(conversation)),"head":""#) else {
                continue
            }
            client.begin(conversation, at: UInt64(head) ?? 0)
        }
        isListing = frame.index(after: #""complete":true"#) == nil
    }

    /// Takes the entry of a frame, or those of a page, and returns the last seq.
    private func takeEntries(_ frame: ByteBuffer) throws -> UInt64 {
        let conversation = try conversation(of: frame)
        var (rest, last) = (frame, UInt64(0))
        while let start = rest.index(after: #""seq":""#) {
            last = seq(of: rest)
            rest.moveReaderIndex(forwardBy: start)
            // The entries of joins come first, and may lack a cid.
            let length = rest.index(after: #""seq":""#) ?? rest.readableBytes
            let cid = rest.getSlice(at: rest.readerIndex, length: length)?.text(after: #""cid":""#)
            if let cid, cid.hasPrefix(Self.messageCid),
                let number = UInt64(hexDigits: cid.utf8.suffix(12))
            {
                if client.receive(number, at: last) { tell(.delivered(number)) }
            }
            client.advance(conversation, to: last)
        }
        return last
    }

    private func conversation(of frame: ByteBuffer) throws -> Int {
        guard let number = frame.text(after: #""conversation":""#).flatMap({ numbers[$0] }) else {
            throw ProtocolError("a frame of another conversation: \(String(buffer: frame))")
        }
        return number
    }

    private func seq(of frame: ByteBuffer, named name: String = #""seq":""#) -> UInt64 {
        frame.text(after: name).flatMap { UInt64($0) } ?? 0
    }

    private func serverTime(in frame: ByteBuffer) -> String? {
        frame.text(after: #""serverTimeMs":""#)
    }
}

extension ByteBuffer {
    /// What stands between the first `start` and the next double quote.
    fileprivate func text(after start: String) -> String? {
        guard let first = index(after: start), let end = index(after: "\"", from: first) else {
            return nil
        }
        return getString(at: readerIndex + first, length: end - 1 - first)
    }
}
