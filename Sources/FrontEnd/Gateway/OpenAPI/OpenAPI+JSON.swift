import Bytes

extension OpenAPI {
    /// A JSON value as its text, so that the generated schemas go into the document unparsed.
    struct JSON: JSONWritable, ExpressibleByStringLiteral, ExpressibleByDictionaryLiteral {
        let text: String

        init(text: String) { self.text = text }

        init(stringLiteral value: String) { text = value.jsonText }

        /// An object in the order given. Members that are nil are left out.
        init(dictionaryLiteral members: (String, JSON?)...) {
            text = JSONObject(present: members.map { ($0.0, $0.1) }).jsonText
        }

        func writeJSON(to json: inout [UInt8]) { json += text.utf8 }

        /// An object in the order of its names.
        static func object(_ members: [String: JSON]) -> JSON {
            let sorted = members.sorted { $0.key < $1.key }
            return JSON(text: JSONObject(members: sorted.map { ($0.key, $0.value) }).jsonText)
        }

        static func array(_ items: [JSON]) -> JSON { JSON(text: items.jsonText) }
        static func number(_ value: Int) -> JSON { JSON(text: value.jsonText) }
        static func flag(_ value: Bool) -> JSON { JSON(text: value.jsonText) }
        static func string(_ value: String) -> JSON { JSON(text: value.jsonText) }
    }
}
