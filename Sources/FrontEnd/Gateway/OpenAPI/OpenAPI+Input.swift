import WireProtocol

extension OpenAPI {
    /// Parameters of a call, its body, or both.
    struct Input: Sendable {
        /// A value in the path, the query or a header field.
        struct Parameter: Sendable {
            let name: String
            let place: String
            let schema: Schema
            var isRequired = false
        }

        /// The body, by media type.
        struct Body: Sendable {
            let content: [String: Schema]
            var isRequired = true
        }

        private(set) var parameters: [Parameter] = []
        private(set) var body: Body?

        /// All of them together.
        init(_ inputs: [Input]) {
            parameters = inputs.flatMap(\.parameters)
            body = inputs.compactMap(\.body).first
        }

        private init(_ name: String, in place: String = "query", _ schema: Schema) {
            parameters = [Parameter(name: name, place: place, schema: schema)]
        }

        private init(content: [String: Schema]) { body = Body(content: content) }

        /// The same parameters, which a call must have.
        var required: Input {
            var input = self
            for index in parameters.indices { input.parameters[index].isRequired = true }
            return input
        }

        /// The same body, which a call may leave out.
        var optional: Input {
            var input = self
            input.body?.isRequired = false
            return input
        }

        // MARK: Parameters

        static let cursor = text("cursor")
        static let idempotencyKey = header("Idempotency-Key", .id)

        static func query(_ name: String, _ schema: Schema) -> Input { Input(name, schema) }
        static func text(_ name: String) -> Input { Input(name, .text) }
        static func flag(_ name: String) -> Input { Input(name, .flag) }
        static func number(_ name: String) -> Input { Input(name, .number) }
        static func id(_ name: String) -> Input { Input(name, .id) }
        static func ids(_ name: String) -> Input { Input(name, .list(.id)) }
        static func limit(_ max: Int) -> Input { Input("limit", .integer(1...max)) }

        static func header(_ name: String, _ schema: Schema = .text) -> Input {
            Input(name, in: "header", schema)
        }

        // MARK: Bodies

        /// A body of any type, mostly JSON.
        static let anyBody = Input(content: ["application/json": .object, "text/plain": .text])

        static func body(_ message: WireSchema) -> Input {
            Input(content: ["application/json": .message(message)])
        }

        static func body(json record: any Record.Type) -> Input {
            Input(content: ["application/json": .record(record)])
        }

        static func bytes(_ type: String) -> Input { Input(content: [type: .bytes]) }
    }
}
