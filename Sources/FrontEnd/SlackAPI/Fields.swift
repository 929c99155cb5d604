import FoundationEssentials

/// A JSON object in Slack's shape. A field whose value is nil is left out.
struct Fields: Encodable, ExpressibleByDictionaryLiteral, Sendable {
    typealias Content = any Encodable & Sendable

    private struct Name: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    private var values: [String: Content] = [:]

    init(dictionaryLiteral fields: (String, Content?)...) {
        for (name, value) in fields { values[name] = value }
    }

    /// With the fields of another, which win.
    func with(_ other: Fields) -> Fields {
        var all = self
        all.values.merge(other.values) { _, new in new }
        return all
    }

    var json: [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        guard let data = try? encoder.encode(self) else {
            preconditionFailure("texts, whole numbers and flags always have an encoding")
        }
        return Array(data)
    }

    /// The fields that are texts, by name.
    var texts: [(name: String, value: String)] {
        values.compactMap { name, value in (value as? String).map { (name, $0) } }
            .sorted { $0.name < $1.name }
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: Name.self)
        for (name, value) in values { try container.encode(value, forKey: Name(stringValue: name)) }
    }
}
