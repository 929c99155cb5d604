package import ChatModel

/// The untyped description of a call, for the router and for `/openapi.json`.
package enum API {
    /// In the order in which `Allow` names them.
    package enum Method: String, CaseIterable, Sendable {
        case get = "GET"
        case post = "POST"
        case put = "PUT"
        case patch = "PATCH"
        case delete = "DELETE"
        case options = "OPTIONS"
    }

    /// Who may make a call.
    package enum Access: Sendable {
        case anybody
        /// Whoever has a user's token.
        case user
        /// The same, even if the account may do nothing else until it is set up.
        case userInSetUp
        /// A user, or whoever has a ticket or a signature in the query.
        case userOrLink
        /// Whoever has the operator's token, or that of an operator's account.
        case operators
        /// Only whoever has the operator's token. Operators' accounts manage people, but neither
        /// run the cluster, nor see who talks to whom, nor take over a group.
        case operatorToken

        package var isForOperators: Bool { self == .operators || self == .operatorToken }
    }

    /// All of an ``Endpoint`` that does not depend on its types.
    package struct Operation: Sendable {
        /// The `operationId`; nil leaves the call out of `/openapi.json`. Generated clients name
        /// their functions after it, so it stays the same once it is released.
        package let id: String?
        package let method: Method
        /// A parameter is a segment that begins with a colon.
        package let path: String
        package let access: Access
        package let input: Input
        package let outputs: [Output]
        /// What a caller must know and the rest does not show.
        package let note: String?
        /// It concerns only the node that is asked. Operators need such calls without a majority,
        /// so the node judges their token by the key that it has.
        package let isLocal: Bool
    }

    /// A value in the path, the query or a header field.
    package struct Parameter: Sendable {
        package let name: String
        package let place: String
        package let schema: Schema
        package var isRequired = false

        package init(_ name: String, in place: String, _ schema: Schema) {
            (self.name, self.place, self.schema) = (name, place, schema)
        }
    }

    /// The body of a request, by media type.
    package struct Body: Sendable {
        package let content: [String: Schema]
        package var isRequired = true
    }

    /// The body of a call, and its parameters besides those of the path.
    package struct Input: Sendable {
        package var parameters: [Parameter] = []
        package var body: Body?

        var required: Input {
            var input = self
            for index in parameters.indices { input.parameters[index].isRequired = true }
            return input
        }

        static func query(_ name: String, _ schema: Schema) -> Input {
            Input(parameters: [Parameter(name, in: "query", schema)])
        }

        static func header(_ name: String, _ schema: Schema = .text) -> Input {
            Input(parameters: [Parameter(name, in: "header", schema)])
        }

        static func body(_ content: [String: Schema]) -> Input {
            Input(body: Body(content: content))
        }

        static func all(_ inputs: [Input]) -> Input {
            Input(parameters: inputs.flatMap(\.parameters), body: inputs.compactMap(\.body).first)
        }
    }

    /// One answer of a call.
    package struct Output: Sendable {
        package var status: Int
        /// The body, by media type; empty if there is none.
        package var content: [String: Schema] = [:]
        package var headers: [String] = []

        static let noContent = Output(status: 204)
        static let unauthenticated = refusal(.unauthenticated)
        static let forbidden = refusal(.permissionDenied)
        static let notFound = refusal(.notFound)
        static let gone = refusal(.gone)
        static let overQuota = refusal(.quotaExceeded)

        /// The problem document of a code.
        package static func refusal(_ code: ErrorCode) -> Output {
            let mayRepeat = [.rateLimited, .unavailable, .readOnly, .noQuorum].contains(code)
            return Output(
                status: code.status, content: [ProblemCodec.contentType: .message(.problem)],
                headers: mayRepeat ? ["Retry-After"] : [])
        }

        static func json(_ status: Int, _ schema: Schema) -> Output {
            Output(status: status, content: ["application/json": schema])
        }

        func with(_ headers: String...) -> Output {
            Output(status: status, content: content, headers: headers)
        }
    }

    /// The shape of a parameter, a body or an answer.
    package indirect enum Schema: Sendable {
        case text
        /// One of these words.
        case choice([String])
        case id
        case flag
        /// A 64-bit number, which is written as text.
        case number
        case integer(ClosedRange<Int>?)
        case bytes
        /// A JSON object with any members.
        case object
        case list(Schema)
        case map(Schema)
        /// A message of `magpie.proto`.
        case message(WireSchema)
        /// A Swift type that exists only in JSON.
        case record(any Record.Type)
    }

    /// A type with synthesized `Codable`. Its schema is read from its stored properties, and those
    /// that are not optional are required.
    package protocol Record: Sendable {
        init()
    }
}
