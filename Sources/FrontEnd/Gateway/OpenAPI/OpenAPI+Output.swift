import ChatModel
import HTTPTypes
import WireProtocol

extension API.Output {
    /// Whether it is a `Problem` and nothing else.
    private var isProblem: Bool { content.count == 1 && content[Problem.contentType] != nil }

    /// Either of two answers that have the same status.
    func or(_ other: Self) -> Self {
        var either = self
        either.content.merge(other.content) { own, _ in own }
        either.headers = Set(headers + other.headers).sorted()
        return either
    }

    func json(_ components: inout OpenAPI.Components) -> OpenAPI.JSON {
        typealias JSON = OpenAPI.JSON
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

extension OpenAPI.Components {
    /// The `content` of a body or an answer.
    mutating func json(ofContent content: [String: API.Schema]) -> OpenAPI.JSON {
        .object(content.mapValues { ["schema": json(of: $0)] })
    }
}
