package import Encodings

/// What a request to an incoming webhook holds. Senders mislabel their bodies, so only the bytes
/// tell whether they are JSON, a form whose field `payload` holds JSON, a form with the field
/// `text`, or plain text.
package enum WebhookBody: Sendable {
    /// It is never empty.
    case message(ProgramMessage)
    /// An event of GitHub or Sentry that is not worth a message.
    case ignored
    /// Broken JSON.
    case invalid
    /// It could only be guessed at, for this reason.
    case unreadable(String)
    /// There is nothing to show.
    case noText

    /// Takes the values of the header fields `Content-Type`, `X-GitHub-Event` and
    /// `Sentry-Hook-Resource`.
    package init(
        _ bytes: [UInt8], type: String? = nil, gitHubEvent: String?, sentryResource: String?
    ) {
        let json: JSON
        do {
            json = try Self.json(in: bytes, Charset(contentType: type))
        } catch {
            self = .unreadable(error.reason)
            return
        }
        guard json.isObject else {
            self = .invalid
            return
        }
        // Gitea sends GitHub's header with Slack's body.
        self = Self(ProgramMessage(slack: json))
        guard case .noText = self else { return }
        if let gitHubEvent {
            self = Self(event: GitHubEvent(body: json).markup(kind: gitHubEvent))
        } else if let sentryResource {
            self = Self(event: SentryEvent(body: json).markup(resource: sentryResource))
        } else if let markup = SentryEvent(body: json).markupOfPlugin {
            self = Self(event: markup)
        }
    }

    private init(_ message: ProgramMessage) { self = message.isEmpty ? .noText : .message(message) }

    private init(event markup: String?) {
        self = markup.map { Self(ProgramMessage(markup: $0)) } ?? .ignored
    }

    /// An object, unless its JSON is broken.
    private static func json(in bytes: [UInt8], _ charset: Charset) throws(Charset.Mismatch) -> JSON
    {
        let text = try charset.decode(bytes).trimmed
        if text.utf8.first == UInt8(ascii: "{") { return JSON(Array(text.utf8)) }
        let plain = JSON(object: ["text": JSON(text: text)])
        guard isForm(text) else { return plain }
        let form = try Form(bytes, in: charset, typed: ["text", "username"])
        if let payload = form["payload"]?.trimmed, payload.hasPrefix("{") {
            let json = JSON(Array(payload.utf8))
            guard json.exists || form.fields.count == 1 else { throw Charset.Mismatch.ampersand }
            return json
        }
        return form.fields.contains { ["text", "blocks", "attachments"].contains($0.name) }
            ? JSON(form) : plain
    }

    /// A line of a log may have `level=warn msg=a&text=b`, so no space may come before the field.
    private static func isForm(_ text: String) -> Bool {
        let start = Array("&".utf8) + text.utf8.prefix { $0 > 0x20 }
        return ["&payload=", "&text=", "&blocks=", "&attachments="].contains {
            start.contains($0.utf8)
        }
    }
}

extension JSON {
    /// An object with a form's fields. Of two with one name, the first counts.
    package init(_ form: Form) {
        let members = form.fields.map { ($0.name, JSON(text: $0.value)) }
        self.init(object: Dictionary(members) { first, _ in first })
    }
}

extension Charset {
    /// The one that the header field `Content-Type` names.
    package init(contentType: String?) {
        self.init(named: contentType.flatMap { Multipart.parameter("charset", in: $0) })
    }
}
