import ChatModel
import ChatText
import Encodings
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore
import SlackAPI
import WireProtocol

/// The URLs that programs written for Slack call. ``SlackService`` answers them.
extension Routes {
    var slackCalls: [Call] {
        [
            Route(.post, "/hooks/:secret", postWebhook)
                .named(
                    "postToWebhook", .anybody, takes: [.idempotencyKey, .anyBody],
                    gives: Self.webhookAnswers,
                    note: "Takes a message in Slack's format, GitHub's, Sentry's, or plain text."),
            Route(.get, "/api/:method", callMethod).outsideDocument,
            Route(.post, "/api/:method", callMethod).outsideDocument,
            Route(.post, RouterPath(SlackService.responsePath + ":permit"), respond)
                .outsideDocument,
            Route(.post, RouterPath(SlackService.uploadPath + ":permit"), takeFile).outsideDocument,
        ]
    }

    private static var webhookAnswers: [OpenAPI.Output] {
        [
            .text(.ok, "ok"), .text(.badRequest, "invalid_payload", "no_text"),
            .text(.notFound, "no_service"), .text(.conflict, "conflict"),
            .text(.contentTooLarge, "too_large"),
            .text(.tooManyRequests, "rate_limited").with("Retry-After"),
            .text(.serviceUnavailable, "unavailable").with("Retry-After"),
        ]
    }

    func slack() throws(ServiceError) -> SlackService {
        guard let service = configuration.slack() else { throw reception.notOpen }
        return service
    }

    @Sendable private func postWebhook(_ request: Request, _ context: GatewayContext) async throws
        -> Response
    {
        let reply = try await slack().postWebhook(
            context.parameters.get("secret") ?? "",
            field: { HTTPField.Name($0).flatMap { request.headers[$0] } },
            body: { try await body(request, bytesMax: SlackService.bodyBytesMax) })
        return Self.response(reply)
    }

    @Sendable private func callMethod(_ request: Request, _ context: GatewayContext) async throws
        -> Response
    {
        let reply = try await slack().call(
            context.parameters.get("method") ?? "", token: Self.bearerToken(request),
            baseURL: baseURL(context), arguments: { try await arguments(request) })
        return Self.response(reply)
    }

    @Sendable private func respond(_ request: Request, _ context: GatewayContext) async throws
        -> Response
    {
        let reply = try await slack().respond(context.parameters.get("permit") ?? "") {
            try await body(request, bytesMax: SlackService.bodyBytesMax)
        }
        return Self.response(reply)
    }

    @Sendable private func takeFile(_ request: Request, _ context: GatewayContext) async throws
        -> Response
    {
        let reply = try await Self.receiving {
            try await slack().upload(
                context.parameters.get("permit") ?? "", type: request.headers[.contentType],
                body: request.body)
        }
        return Self.response(reply)
    }

    /// A method's arguments, from the query and from a body that is JSON or either kind of form.
    private func arguments(_ request: Request) async throws -> [JSON] {
        let bytes = try await body(request, bytesMax: SlackService.bodyBytesMax)
        let given: JSON
        do {
            given = try Self.object(in: bytes, ofType: request.headers[.contentType])
        } catch {
            throw ServiceError(.invalidArgument, "the body cannot be read: \(error.reason)")
        }
        guard given.isObject else { throw ServiceError(.invalidArgument, "the body is no JSON") }
        return [given, JSON(Form(query: request.uri.query))]
    }

    private static func object(in bytes: [UInt8], ofType type: String?) throws(Charset.Mismatch)
        -> JSON
    {
        let charset = Charset(contentType: type)
        if let form = Multipart(contentType: type) {
            // An attached file may be no text at all.
            let fields = try form.parts(in: bytes).map { part throws(Charset.Mismatch) in
                let value = bytes[part.value]
                return (
                    part.name,
                    part.isFile ? (try? charset.decode(value)) ?? "" : try charset.decode(value)
                )
            }
            return JSON(Form(fields: fields))
        }
        let text = try charset.decode(bytes).utf8.drop { $0 <= 0x20 }
        if text.first == UInt8(ascii: "{") { return JSON(Array(text)) }
        return JSON(try Form(text.isEmpty ? [] : bytes, in: charset))
    }

    private static func response(_ reply: SlackReply) -> Response {
        var fields: HTTPFields = [.contentType: reply.type, .cacheControl: "no-store"]
        for (name, value) in reply.fields {
            if let name = HTTPField.Name(name) { fields[name] = value }
        }
        return Response(
            status: HTTPResponse.Status(code: reply.status), headers: fields,
            body: ResponseBody(byteBuffer: ByteBuffer(bytes: reply.body)))
    }
}
