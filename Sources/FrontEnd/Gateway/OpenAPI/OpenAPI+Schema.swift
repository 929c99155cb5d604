import WireProtocol

extension OpenAPI {
    /// The type of a property of a record, unless that is a record itself.
    protocol Field {
        static var schema: API.Schema? { get }
    }

    fileprivate static func schema(of type: Any.Type) -> API.Schema? {
        (type as? any API.Record.Type).map { .record($0) } ?? (type as? any Field.Type)?.schema
    }

    /// The named parts of a document: only those that its operations refer to.
    struct Components {
        private static let schemaPrefix = "#/components/schemas/"

        private var schemas: [String: JSON] = [:]
        private var responses: [String: JSON] = [:]

        var json: JSON {
            [
                "securitySchemes": API.Access.schemes, "responses": .object(responses),
                "schemas": .object(schemas),
            ]
        }

        /// A reference to an answer that many operations share.
        mutating func share(_ response: JSON, as name: String) -> JSON {
            responses[name] = response
            return ["$ref": .string("#/components/responses/\(name)")]
        }

        /// The JSON Schema. Messages and records become components, with all that they refer to.
        mutating func json(of schema: API.Schema) -> JSON {
            switch schema {
            case .text: return ["type": "string"]
            case .choice(let words):
                return ["type": "string", "enum": .array(words.map(JSON.string))]
            case .id: return ["type": "string", "format": "uuid"]
            case .flag: return ["type": "boolean"]
            case .number: return ["type": "string", "format": "uint64", "pattern": "^[0-9]{1,20}$"]
            case .integer(nil): return ["type": "integer", "format": "int64"]
            case .integer(let range?):
                let (least, most) = (JSON.number(range.lowerBound), JSON.number(range.upperBound))
                return ["type": "integer", "minimum": least, "maximum": most]
            case .bytes: return ["type": "string", "format": "binary"]
            case .object: return ["type": "object"]
            case .list(let item): return ["type": "array", "items": json(of: item)]
            case .map(let value):
                return ["type": "object", "additionalProperties": json(of: value)]
            case .message(let message): return ["$ref": .string(Self.schemaPrefix + add(message))]
            case .record(let record): return ["$ref": .string(Self.schemaPrefix + add(record))]
            }
        }

        private mutating func add(_ message: WireSchema) -> String {
            let name = message.rawValue
            guard schemas.updateValue(JSON(text: message.json), forKey: name) == nil else {
                return name
            }
            for rest in message.json.split(separator: Self.schemaPrefix).dropFirst() {
                let used = WireSchema(rawValue: String(rest.prefix { $0 != "\"" }))
                if let used { _ = add(used) }
            }
            return name
        }

        private mutating func add(_ record: any API.Record.Type) -> String {
            var properties: [String: JSON] = [:]
            var required: [JSON] = []
            for case (let label?, let value) in Mirror(reflecting: record.init()).children {
                let field = OpenAPI.schema(of: type(of: value))
                assert(field != nil, "the type of \(label) needs a conformance to OpenAPI.Field")
                properties[label] = field.map { json(of: $0) }
                if Mirror(reflecting: value).displayStyle != .optional {
                    required.append(.string(label))
                }
            }
            let name = String(describing: record)
            let schema: JSON = [
                "type": "object", "required": .array(required), "properties": .object(properties),
            ]
            schemas[name] = schema
            return name
        }
    }
}

extension String: OpenAPI.Field {
    static var schema: API.Schema? { .text }
}

extension Int: OpenAPI.Field {
    static var schema: API.Schema? { .integer(nil) }
}

extension Bool: OpenAPI.Field {
    static var schema: API.Schema? { .flag }
}

extension Optional: OpenAPI.Field {
    static var schema: API.Schema? { OpenAPI.schema(of: Wrapped.self) }
}

extension Array: OpenAPI.Field {
    static var schema: API.Schema? { OpenAPI.schema(of: Element.self).map { .list($0) } }
}

extension Dictionary: OpenAPI.Field where Key == String {
    static var schema: API.Schema? { OpenAPI.schema(of: Value.self).map { .map($0) } }
}
