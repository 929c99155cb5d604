import Bytes

extension OpenAPI {
    /// A JSON value as its text, so that the generated schemas go into the document unparsed.
    struct JSON: Sendable, ExpressibleByStringLiteral, ExpressibleByDictionaryLiteral {
        let text: String

        init(text: String) { self.text = text }

        init(stringLiteral value: String) { self = .string(value) }

        /// An object in the order given. Members that are nil are left out.
        init(dictionaryLiteral members: (String, JSON?)...) { self.init(members: members) }

        private init(members: [(String, JSON?)]) {
            let written = members.compactMap { name, value in
                value.map { "\(Self.string(name).text):\($0.text)" }
            }
            text = "{\(written.joined(separator: ","))}"
        }

        /// An object in the order of its names.
        static func object(_ members: [String: JSON]) -> JSON {
            JSON(members: members.keys.sorted().map { ($0, members[$0]) })
        }

        static func array(_ items: [JSON]) -> JSON {
            JSON(text: "[\(items.map(\.text).joined(separator: ","))]")
        }

        static func number(_ value: Int) -> JSON { JSON(text: String(value)) }

        static func flag(_ value: Bool) -> JSON { JSON(text: String(value)) }

        static func string(_ value: String) -> JSON { JSON(text: JSONText.quoted(value)) }
    }
}
