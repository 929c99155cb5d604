import ChatModel
import ChatText

/// The arguments of a method. In a form, and often in JSON too, lists and objects come as text.
struct Arguments: Sendable {
    private let sources: [JSON]

    /// The first source that has an argument wins.
    init(_ sources: [JSON]) { self.sources = sources }

    private func value(_ name: String) -> JSON {
        sources.lazy.map { $0[name] }.first(where: \.exists) ?? JSON(object: [:])[name]
    }

    subscript(name: String) -> String? { value(name).text }

    func isTrue(_ name: String) -> Bool { value(name).isTrue }

    func required(_ name: String) throws(SlackError) -> String {
        guard let text = self[name] else { throw Self.invalid(name, "is missing") }
        return text
    }

    /// A list or an object.
    func structure(_ name: String) throws(SlackError) -> JSON {
        guard let text = self[name] else { return value(name) }
        let read = JSON(Array(text.utf8))
        guard read.exists || read.isNull else { throw Self.invalid(name, "is not JSON") }
        return read
    }

    /// The words of a text with commas, or of a list in JSON.
    func words(_ name: String) -> [String] {
        let texts = self[name].map { [$0] } ?? value(name).array.compactMap(\.text)
        return texts.flatMap { $0.split { $0 == "," || $0 == " " } }.map { String($0) }
    }

    /// Nil when the argument is absent.
    func stamp(_ name: String) throws(SlackError) -> MessageStamp? {
        guard let text = self[name] else { return nil }
        guard let stamp = SlackID.stamp(in: text) else { throw Self.invalid(name, "is no ts") }
        return stamp
    }

    /// The stamp by which an argument names a message, which may not exist.
    func messageStamp(_ name: String, otherwise word: String = "message_not_found")
        throws(SlackError) -> MessageStamp
    {
        guard let stamp = SlackID.message(in: try required(name)) else {
            throw SlackError(word, "\(name): is not the ts of a message")
        }
        return stamp
    }

    func user(_ name: String) throws(SlackError) -> UserID {
        guard let user = SlackID.user(in: try required(name)) else {
            throw SlackError("user_not_found", "\(name): is not the id of one user")
        }
        return user
    }

    /// `cursor` and `limit`.
    var listing: Listing { Listing(cursor: self["cursor"], limit: limit(usual: 100, most: 200)) }

    /// A higher `limit` gets a shorter page, as at Slack.
    func limit(usual: Int, most: Int) -> Int {
        let limit = value("limit").integer ?? 0
        return limit > 0 ? min(limit, most) : usual
    }

    /// The parts of a message, with the text under some name.
    func message(text name: String = "text") throws(SlackError) -> ProgramMessage {
        ProgramMessage(
            slack: JSON(object: [
                "text": value(name), "markdown_text": value("markdown_text"),
                "link_names": value("link_names"), "parse": value("parse"),
                "mrkdwn": value("mrkdwn"), "blocks": try structure("blocks"),
                "attachments": try structure("attachments"),
            ]))
    }

    /// Whether the message has ``Controls``.
    var hasControls: Bool {
        guard let blocks = try? structure("blocks"), let cards = try? structure("attachments")
        else { return false }
        return Controls.areIn(blocks: blocks, attachments: cards)
    }

    static func invalid(_ name: String, _ words: String) -> SlackError {
        SlackError("invalid_arguments", "\(name): \(words)")
    }
}
