import ChatText

/// What a webhook's body becomes: its text, or the name of its refusal in angle brackets.
func posted(
    _ body: String, gitHub: String? = nil, sentry: String? = nil, names: [String: String] = [:]
) -> String {
    switch WebhookBody(Array(body.utf8), gitHubEvent: gitHub, sentryResource: sentry) {
    case .message(let message): message.text(names: names, bytesMax: 16_384)
    case .ignored: "<ignored>"
    case .invalid: "<invalid>"
    case .unreadable(let reason): "<\(reason)>"
    case .noText: "<no text>"
    }
}

extension ProgramMessage {
    init(_ text: String, field: String = "text") {
        self.init(slack: JSON(object: [field: JSON(text: text)]))
    }

    var shown: String { text(names: [:], bytesMax: 16_384) }
}
