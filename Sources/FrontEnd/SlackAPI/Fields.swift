import Bytes

/// A JSON object in Slack's shape. A field whose value is nil is left out.
struct Fields: JSONWritable, ExpressibleByDictionaryLiteral {
    private var object: JSONObject

    init(dictionaryLiteral fields: (String, (any JSONWritable)?)...) {
        object = JSONObject(present: fields)
    }

    /// With the fields of another, which win.
    func with(_ other: Fields) -> Fields {
        var all = self
        all.object = object + other.object
        return all
    }

    func writeJSON(to json: inout [UInt8]) { object.writeJSON(to: &json) }

    var json: [UInt8] { jsonBytes }

    /// The fields that are texts, by name.
    var texts: [(name: String, value: String)] {
        object.members.compactMap { name, value in (value as? String).map { (name, $0) } }
            .sorted { $0.name < $1.name }
    }
}
