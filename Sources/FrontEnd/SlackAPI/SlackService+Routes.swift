import ChatModel
import ChatText
import Encodings
package import Routing
import WireProtocol

extension SlackService {
    /// Registers the handlers of ``SlackCalls``.
    package func addRoutes(to routes: inout Routes) {
        routes.onRaw(SlackCalls.postToWebhook) { [self] in try await postWebhook($0).answer }
        routes.onRaw(SlackCalls.getMethod) { [self] in try await callMethod($0).answer }
        routes.onRaw(SlackCalls.postMethod) { [self] in try await callMethod($0).answer }
        routes.onRaw(SlackCalls.respond) { [self] in try await respond($0).answer }
        routes.onRaw(SlackCalls.upload) { [self] in try await upload($0).answer }
    }
}

extension RoutedRequest {
    /// The body of a request other than a file.
    func slackBody() async throws -> [UInt8] { try await receive(upTo: 1 << 20) }

    /// A method's arguments, from the query and from a body that is JSON or either kind of form.
    func slackArguments() async throws -> Arguments {
        let bytes = try await slackBody()
        let given: JSON
        do {
            given = try object(in: bytes, ofType: header("Content-Type"))
        } catch {
            throw ServiceError(.invalidArgument, "the body cannot be read: \(error.reason)")
        }
        guard given.isObject else { throw ServiceError(.invalidArgument, "the body is no JSON") }
        return Arguments([given, JSON(query)])
    }

    private func object(in bytes: [UInt8], ofType type: String?) throws(Charset.Mismatch) -> JSON {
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
}
