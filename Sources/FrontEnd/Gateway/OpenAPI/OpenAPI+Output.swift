import ChatModel
import HTTPTypes
import WireProtocol

extension OpenAPI {
    /// One answer of a call.
    struct Output: Sendable {
        let status: Int
        /// The body, by media type; empty if there is none.
        let content: [String: Schema]
        private(set) var headers: [String] = []

        /// Whether it is a `Problem` and nothing else.
        var isProblem: Bool { content.count == 1 && content[Problem.contentType] != nil }

        /// The same answer with these header fields.
        func with(_ headers: String...) -> Output {
            Output(status: status, content: content, headers: headers)
        }

        /// Either of two answers that have the same status.
        func or(_ other: Output) -> Output {
            Output(
                status: status, content: content.merging(other.content) { own, _ in own },
                headers: Set(headers + other.headers).sorted())
        }

        static let noContent = empty(.noContent)
        static let accepted: Output = Output(status: 202, content: ["application/json": .object])
        static let redirect = empty(.found).with("Location")
        static let unauthenticated = refusal(.unauthenticated)
        static let forbidden = refusal(.permissionDenied)
        static let notFound = refusal(.notFound)
        static let gone = refusal(.gone)
        static let overQuota = refusal(.quotaExceeded)

        static func empty(_ status: HTTPResponse.Status) -> Output {
            Output(status: status.code, content: [:])
        }

        static func ok(_ message: WireSchema) -> Output {
            Output(status: 200, content: ["application/json": .message(message)])
        }

        static func ok(json record: any Record.Type) -> Output {
            Output(status: 200, content: ["application/json": .record(record)])
        }

        static func created(_ message: WireSchema) -> Output {
            Output(status: 201, content: ["application/json": .message(message)])
        }

        /// Plain text that is one of these words.
        static func text(_ status: HTTPResponse.Status, _ words: String...) -> Output {
            Output(status: status.code, content: ["text/plain": .choice(words)])
        }

        /// A file of a media type. Without one it has the type that its uploader gave it.
        static func file(_ status: HTTPResponse.Status, type: String? = nil) -> Output {
            let content: [String: Schema] =
                type.map { [$0: .bytes] } ?? ["application/octet-stream": .bytes, "*/*": .bytes]
            return Output(status: status.code, content: content)
        }

        static func refusal(_ code: ErrorCode) -> Output {
            let mayRepeat = [.rateLimited, .unavailable, .readOnly, .noQuorum].contains(code)
            return Output(
                status: code.status, content: [Problem.contentType: .message(.problem)],
                headers: mayRepeat ? ["Retry-After"] : [])
        }

        func json(_ components: inout Components) -> JSON {
            let codes = ErrorCode.allCases.filter { $0.status == status }.map(\.rawValue)
            let phrase = HTTPResponse.Status(code: status).reasonPhrase
            let meaning = isProblem ? "\(phrase): \(codes.joined(separator: " or "))" : phrase
            var fields: [String: JSON] = [:]
            for name in headers { fields[name] = ["schema": components.json(of: .text)] as JSON }
            let response: JSON = [
                "description": .string(meaning), "headers": fields.isEmpty ? nil : .object(fields),
                "content": content.isEmpty ? nil : components.json(ofContent: content),
            ]
            guard isProblem, let name = codes.first else { return response }
            return components.share(response, as: name)
        }
    }
}

extension OpenAPI.Components {
    /// The `content` of a body or an answer.
    mutating func json(ofContent content: [String: OpenAPI.Schema]) -> OpenAPI.JSON {
        .object(content.mapValues { ["schema": json(of: $0)] })
    }
}
