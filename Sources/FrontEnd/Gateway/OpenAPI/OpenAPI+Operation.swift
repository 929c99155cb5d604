import ChatModel
import WireProtocol

extension API.Access {
    typealias JSON = OpenAPI.JSON

    static var schemes: JSON {
        func bearer(_ meaning: JSON) -> JSON {
            ["type": "http", "scheme": "bearer", "description": meaning]
        }
        return [
            "userToken": bearer(
                "The token of a signed-in account. Under /admin, it must be an operator."),
            "operatorToken": bearer("The file operator-token in the server's data directory."),
        ]
    }

    /// The ways to be let in, of which one is enough.
    var security: JSON {
        let user: JSON = ["userToken": .array([])]
        let operatorToken: JSON = ["operatorToken": .array([])]
        switch self {
        case .anybody: return .array([])
        case .user, .userInSetUp: return .array([user])
        case .userOrLink: return .array([user, .object([:])])
        case .operators: return .array([operatorToken, user])
        case .operatorToken: return .array([operatorToken])
        }
    }
}

/// The tag, the parameters of the path and the usual refusals follow from the rest.
extension API.Operation {
    /// The path with its parameters in braces.
    var template: String {
        path.split(separator: "/").map { $0.hasPrefix(":") ? "/{\($0.dropFirst())}" : "/\($0)" }
            .joined()
    }

    /// The first segment behind the version. Generators make a module of each tag.
    private var tag: String {
        String(path.split(separator: "/").first { $0 != "v1" } ?? "")
    }

    private var pathParameters: [API.Parameter] {
        path.split(separator: "/").filter { $0.hasPrefix(":") }.map { segment in
            let name = String(segment.dropFirst())
            let schema: API.Schema =
                switch name {
                case "seq": .number
                case "name", "emoji", "secret": .text
                default: .id
                }
            var parameter = API.Parameter(name, in: "path", schema)
            parameter.isRequired = true
            return parameter
        }
    }

    /// The refusals that any call of this kind can get from its route. A call that refuses in
    /// plain text has none of them.
    private var usualRefusals: [ErrorCode] {
        if outputs.contains(where: { $0.status >= 400 && $0.content["text/plain"] != nil }) {
            return []
        }
        var codes: [ErrorCode] = [.invalidArgument]
        if access != .anybody { codes += [.unauthenticated, .permissionDenied] }
        if path.contains(":") || !input.parameters.isEmpty { codes.append(.notFound) }
        if method != .get, method != .options { codes += [.notFound, .conflict, .readOnly] }
        if input.body != nil { codes += [.tooLarge, .unsupportedMediaType] }
        return codes
    }

    /// All answers by status. What the call names replaces a usual refusal, but not those that
    /// a busy node or a relay gives before any route runs.
    private var answers: [Int: API.Output] {
        var answers: [Int: API.Output] = [:]
        for output in usualRefusals.map(API.Output.refusal) + outputs {
            answers[output.status] = output
        }
        for code: ErrorCode in [.rateLimited, .internal, .unavailable, .noQuorum] {
            answers[code.status] = answers[code.status]?.or(.refusal(code)) ?? .refusal(code)
        }
        return answers
    }

    func json(id: String, _ components: inout OpenAPI.Components) -> OpenAPI.JSON {
        typealias JSON = OpenAPI.JSON
        let parameters = (pathParameters + input.parameters).map { $0.json(&components) }
        var responses: [String: JSON] = [:]
        for (status, output) in answers { responses[String(status)] = output.json(&components) }
        let body: JSON? = input.body?.json(&components)
        return [
            "operationId": .string(id), "tags": .array([.string(tag)]),
            "description": note.map(JSON.string), "security": access.security,
            "parameters": .array(parameters), "requestBody": body,
            "responses": .object(responses),
        ]
    }
}

extension API.Parameter {
    fileprivate func json(_ components: inout OpenAPI.Components) -> OpenAPI.JSON {
        // With commas, the longest list of ids fits into a URL.
        let explode: OpenAPI.JSON? = if case .list = schema { .flag(false) } else { nil }
        return [
            "name": .string(name), "in": .string(place), "required": .flag(isRequired),
            "explode": explode, "schema": components.json(of: schema),
        ]
    }
}

extension API.Body {
    fileprivate func json(_ components: inout OpenAPI.Components) -> OpenAPI.JSON {
        ["required": .flag(isRequired), "content": components.json(ofContent: content)]
    }
}
