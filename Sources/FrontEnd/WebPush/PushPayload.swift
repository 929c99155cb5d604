import Bytes
import ChatModel
import ChatText
import Synchronization
import WireProtocol

/// The plaintext of a push: a declarative notification, which Safari shows by itself and other
/// browsers hand to the service worker. The server has no texts in any language.
///
/// Fields: docs/api/push-protocol.md.
struct PushPayload {
    /// How much of a message a push holds.
    enum Form {
        /// As much of the text as fits, and the entry if that fits too.
        case full
        /// The first words, for a service that finds the full form too large.
        case short
    }

    /// Makes the line that tells of a message. Many devices get the same message in a row, so it
    /// keeps the last line instead of parsing the text for each.
    final class Summaries: Sendable {
        private let last: Mutex<(entry: Entry, line: String)?> = Mutex(nil)
        private let lastRoot: Mutex<(entry: Entry, name: String)?> = Mutex(nil)

        func line(of entry: Entry, _ isFromProgram: Bool) -> String {
            if let known = last.withLock({ $0 }), known.entry == entry { return known.line }
            let line = summary(entry, isFromProgram)
            last.withLock { $0 = (entry, line) }
            return line
        }

        /// The first words of a thread's root, or only dots without one.
        func name(ofThread root: Entry?) -> String {
            guard let root else { return "…" }
            if let known = lastRoot.withLock({ $0 }), known.entry == root { return known.name }
            let line = summary(root, false)
            let start = line.prefix(threadCharactersMax)
            let name = String(start) + (start.endIndex < line.endIndex ? "…" : "")
            lastRoot.withLock { $0 = (root, name) }
            return name
        }
    }

    /// A body of 2,800 bytes once it is encrypted. RFC 8030 promises 4,096, but Mozilla passes a
    /// push to Android in Base64, and takes only about 3,000 for it.
    private static let bytesMax = 2_697
    /// More than any screen shows.
    private static let titleBytesMax = 256
    private static let shortBodyBytesMax = 256
    /// The web client names a thread by as many.
    private static let threadCharactersMax = 40

    /// JSON.
    let bytes: [UInt8]

    init(_ push: Push, _ form: Form, links: any MediaLinks, summaries: Summaries) {
        let page = push.subscription.page
        let isRing = push.ringsForMs != nil
        let reason = isRing ? #","call":true"# : push.isMention ? #","mention":true"# : ""
        let user = #""user":"\#(push.user)""# + reason
        guard case .message(let entry, let sender, let group, let isFromProgram) = push.content
        else {
            bytes = Self.json(
                title: "Magpie", body: "✓", navigate: page, tag: "test",
                data: user + #","test":true"#)
            return
        }
        if let message = push.reactedTo, let emoji = entry.body.addedReaction {
            bytes = Self.json(
                title: sender, body: "\(emoji) → \(summaries.line(of: message, false))",
                bodyBytesMax: Self.shortBodyBytesMax,
                navigate: "\(page)#\(entry.conversation)/\(message.seq)",
                tag: "\(entry.conversation)/reaction", data: user + #","reaction":\#(entry.seq)"#)
            return
        }
        // A notification replaces the one with the same tag.
        let thread = entry.body.thread.flatMap { $0.isAlsoInConversation ? nil : "/\($0.root)" }
        let tag = "\(entry.conversation)\(isRing ? "/ring" : thread ?? "")"
        let body = (group.isEmpty ? "" : "\(sender): ") + summaries.line(of: entry, isFromProgram)
        var title = group.isEmpty ? sender : group
        if entry.body.thread != nil { title += " › " + summaries.name(ofThread: push.root) }
        func json(_ body: String, bodyBytesMax: Int = .max, data: String) -> [UInt8] {
            Self.json(
                title: title, body: body, bodyBytesMax: bodyBytesMax,
                navigate: "\(page)#\(entry.conversation)/\(entry.seq)", tag: tag, data: data)
        }
        if form == .short {
            bytes = json(body, bodyBytesMax: Self.shortBodyBytesMax, data: user)
            return
        }
        let room = Self.bytesMax - json("", data: user).count
        func field(_ name: String, _ entry: Entry) -> String {
            #","\#(name)":"#
                + String(decoding: PushCalls.json(of: entry, links: links), as: UTF8.self)
        }
        let data = user + field("entry", entry)
        // Only the device can find the first words of an encrypted root.
        if let root = push.root, case .message(let message) = root.body, message.content.isEncrypted
        {
            let withRoot = json(body, bodyBytesMax: room, data: data + field("root", root))
            if withRoot.count <= Self.bytesMax {
                bytes = withRoot
                return
            }
        }
        let whole = json(body, bodyBytesMax: room, data: data)
        bytes = whole.count <= Self.bytesMax ? whole : json(body, bodyBytesMax: room, data: user)
    }

    /// The standard has `mutable` at the top. Safari 18 reads it only inside `notification`.
    private static func json(
        title: String, body: String, bodyBytesMax: Int = .max, navigate: String, tag: String,
        data: String
    ) -> [UInt8] {
        let text = """
            {"web_push":8030,"mutable":true,"notification":{"mutable":true,\
            "title":\(JSONText.quoted(title, bytesMax: titleBytesMax)),\
            "body":\(JSONText.quoted(body, bytesMax: bodyBytesMax)),\
            "navigate":\(JSONText.quoted(navigate)),"tag":"\(tag)","data":{\(data)}}}
            """
        return Array(text.utf8)
    }

    private static func summary(_ entry: Entry, _ isFromProgram: Bool) -> String {
        guard case .message(let message) = entry.body else { return "" }
        guard !message.content.hasWords, let file = message.content.media.first else {
            return ShownText(message.content.shownText).line(isFromProgram: isFromProgram)
        }
        if file.type.hasPrefix("image/") { return "📷" }
        if file.type.hasPrefix("audio/") { return "🎤" }
        return file.name.isEmpty ? "📎" : "📎 \(file.name)"
    }
}
