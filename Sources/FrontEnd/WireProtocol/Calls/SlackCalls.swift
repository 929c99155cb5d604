/// The URLs that programs written for Slack call. They answer in Slack's formats, refusals too, so
/// their handlers are raw.
package enum SlackCalls {
    /// Where a bot opens its WebSocket.
    package static let socketPath = "/api/socket"

    package static let postToWebhook = Endpoint<Void, Void>(
        .post, "/hooks/:secret", .anybody, id: "postToWebhook",
        takes: .raw([
            .header("Idempotency-Key", .id),
            .body(["application/json": .object, "text/plain": .text]),
        ]),
        gives: .raw([
            word(200, "ok"), word(400, "invalid_payload", "no_text"), word(404, "no_service"),
            word(409, "conflict"), word(413, "too_large"),
            word(429, "rate_limited").with("Retry-After"),
            word(503, "unavailable").with("Retry-After"),
        ]), note: "Takes a message in Slack's format, GitHub's, Sentry's, or plain text.")

    package static let getMethod = Endpoint<Void, Void>(
        .get, "/api/:method", .anybody, takes: .nothing, gives: .raw([]))

    package static let postMethod = Endpoint<Void, Void>(
        .post, "/api/:method", .anybody, takes: .nothing, gives: .raw([]))

    /// A command's `response_url`.
    package static let respond = Endpoint<String, Void>(
        .post, "/api/responses/:permit", .anybody, takes: permit, gives: .raw([]))

    /// A file's `upload_url`.
    package static let upload = Endpoint<String, Void>(
        .post, "/api/uploads/:permit", .anybody, takes: permit, gives: .raw([]))

    /// A permit needs no escapes.
    private static let permit = RequestCodec<String>(
        decode: { request, _ in request.pathParameter("permit") ?? "" },
        encode: { $1.path.replace(":permit", with: $0) })

    /// Plain text that is one of these words.
    private static func word(_ status: Int, _ words: String...) -> API.Output {
        API.Output(status: status, content: ["text/plain": .choice(words)])
    }
}
