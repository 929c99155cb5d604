import ChatModel
import ChatText
import WireProtocol

/// The answer to a program's HTTP request.
struct SlackReply: Sendable {
    /// Its body is a word in plain text, or a JSON object.
    private(set) var answer: HTTPAnswer
    /// `ok`, or the error; for metrics.
    let outcome: String

    /// Senders compare the body with these two bytes.
    static let ok = SlackReply(200, "ok")

    /// A word in plain text, and perhaps a reason that the word alone would hide.
    init(
        _ status: Int, _ word: String, because reason: String? = nil,
        retryAfterMs: Milliseconds? = nil
    ) {
        let text = reason.map { "\(word): \($0)" } ?? word
        self.init(status, "text/plain", Array(text.utf8), word, retryAfterMs)
    }

    /// The same for a message in Slack's JSON. Only the head has room for a warning.
    static func ok(for message: JSON) -> SlackReply {
        var reply: SlackReply = .ok
        if Controls.areIn(blocks: message["blocks"], attachments: message["attachments"]) {
            reply.answer.headers["magpie-warning"] = Controls.warning
        }
        return reply
    }

    init(_ result: Fields, lacksControls: Bool) {
        var body = result.with(["ok": true])
        if lacksControls {
            let notes: Fields = [
                "warnings": [Controls.warning], "messages": [Controls.explanation],
            ]
            body = body.with(["warning": Controls.warning, "response_metadata": notes])
        }
        self.init(200, "application/json", body.json, "ok")
        answer.headers["x-oauth-scopes"] = Methods.scopes
    }

    init(_ error: SlackError) {
        let messages: Fields = ["messages": [error.detail]]
        let body: Fields = ["ok": false, "error": error.word, "response_metadata": messages]
        self.init(error.status, "application/json", body.json, error.word, error.retryAfterMs)
    }

    private init(
        _ status: Int, _ type: String, _ body: [UInt8], _ outcome: String,
        _ retryAfterMs: Milliseconds? = nil
    ) {
        answer = HTTPAnswer(status: status, type: type + "; charset=utf-8", body: body)
        self.outcome = outcome
        answer.headers["retry-after"] = retryAfterMs.map { String(($0 + 999) / 1_000) }
    }

    /// A refusal in plain text, at a URL that is its own proof.
    init(refusing error: ServiceError, unknown: String) {
        switch error.code {
        case .notFound, .unauthenticated: self.init(404, unknown)
        case .gone: self.init(404, "used_url")
        case .permissionDenied, .quotaExceeded: self.init(403, "restricted_action")
        case .conflict: self.init(409, "conflict")
        case .tooLarge: self.init(413, "too_large")
        case .invalidArgument: self.init(400, "invalid_payload")
        case .rateLimited: self.init(429, "rate_limited", retryAfterMs: error.retryAfterMs)
        default:
            let busy = SlackError(error)
            self.init(busy.status, busy.word, retryAfterMs: busy.retryAfterMs)
        }
    }
}

/// An error of a method, under Slack's word for it.
struct SlackError: Error {
    let word: String
    /// What is wrong, for people.
    let detail: String
    private(set) var status = 200
    private(set) var retryAfterMs: Milliseconds?

    init(_ word: String, _ detail: String) { (self.word, self.detail) = (word, detail) }

    /// The usual word for a refusal of the node.
    init(_ error: ServiceError) {
        detail = error.detail
        switch error.code {
        case .unauthenticated: word = "invalid_auth"
        case .notFound, .gone: word = "channel_not_found"
        case .permissionDenied, .conflict, .staleKeyEpoch, .quotaExceeded:
            word = "restricted_action"
        case .invalidArgument, .tooLarge, .methodNotAllowed, .unsupportedMediaType,
            .rangeNotSatisfiable:
            word = "invalid_arguments"
        // Slack's libraries wait and try again only for this spelling.
        case .rateLimited: (word, status, retryAfterMs) = ("ratelimited", 429, error.retryAfterMs)
        case .unavailable, .noQuorum, .readOnly, .internal:
            (word, status, retryAfterMs) = ("unavailable", 503, error.retryAfterMs ?? 1_000)
        }
    }

    /// Runs `body`, and gives some of the node's refusals other words than the usual ones.
    static func naming<Value>(
        _ words: [ErrorCode: String], _ body: () async throws -> Value
    ) async throws -> Value {
        do {
            return try await body()
        } catch let error as ServiceError {
            let word = error.reason == "too_many_reactions" ? error.reason : words[error.code]
            throw word.map { SlackError($0, error.detail) } ?? SlackError(error)
        }
    }
}
