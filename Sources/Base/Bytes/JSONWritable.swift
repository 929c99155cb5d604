/// A value that can be written as JSON. Unlike `JSONEncoder`, this keeps the order of members.
package protocol JSONWritable: Sendable {
    /// Appends the value on one line. Nested values share the buffer, so each byte is written once.
    func writeJSON(to json: inout [UInt8])
}

extension JSONWritable {
    /// The value on one line, in UTF-8.
    package var jsonBytes: [UInt8] {
        var json: [UInt8] = []
        json.reserveCapacity(256)
        writeJSON(to: &json)
        return json
    }

    /// The value on one line.
    package var jsonText: String { String(decoding: jsonBytes, as: UTF8.self) }
}

/// An object whose members keep their order. A literal leaves out those that are nil.
package struct JSONObject: JSONWritable, ExpressibleByDictionaryLiteral {
    /// The names must differ.
    package var members: [(String, any JSONWritable)]

    package init(members: [(String, any JSONWritable)]) { self.members = members }

    /// Leaves out the members that are nil.
    package init(present members: [(String, (any JSONWritable)?)]) {
        self.members = []
        self.members.reserveCapacity(members.count)
        for case (let name, let value?) in members { self.members.append((name, value)) }
    }

    package init(dictionaryLiteral members: (String, (any JSONWritable)?)...) {
        self.init(present: members)
    }

    /// Appends the object.
    package func writeJSON(to json: inout [UInt8]) {
        json.append(UInt8(ascii: "{"))
        for index in members.indices {
            if index > 0 { json.append(UInt8(ascii: ",")) }
            members[index].0.writeJSON(to: &json)
            json.append(UInt8(ascii: ":"))
            members[index].1.writeJSON(to: &json)
        }
        json.append(UInt8(ascii: "}"))
    }

    /// The members of both. If both have a name, the value on the right wins.
    package static func + (left: JSONObject, right: JSONObject) -> JSONObject {
        var all = left
        for member in right.members {
            if let place = left.members.firstIndex(where: { $0.0 == member.0 }) {
                all.members[place] = member
            } else {
                all.members.append(member)
            }
        }
        return all
    }
}

/// An array whose items differ in type.
package struct JSONList: JSONWritable {
    private let items: [any JSONWritable]

    package init(_ items: [any JSONWritable]) { self.items = items }

    /// Appends the array.
    package func writeJSON(to json: inout [UInt8]) {
        json.append(UInt8(ascii: "["))
        for index in items.indices {
            if index > 0 { json.append(UInt8(ascii: ",")) }
            items[index].writeJSON(to: &json)
        }
        json.append(UInt8(ascii: "]"))
    }
}

extension Array: JSONWritable where Element: JSONWritable {
    /// Appends the array.
    package func writeJSON(to json: inout [UInt8]) { JSONList(self).writeJSON(to: &json) }
}

extension String: JSONWritable {
    /// Appends the text in quotes.
    package func writeJSON(to json: inout [UInt8]) { JSONText.write(self, to: &json) }
}

extension JSONWritable where Self: LosslessStringConvertible {
    /// Flags and numbers, which must be finite, are written as Swift writes them.
    package func writeJSON(to json: inout [UInt8]) { json += description.utf8 }
}

extension Bool: JSONWritable {}
extension Double: JSONWritable {}
extension Int: JSONWritable {}
extension UInt8: JSONWritable {}
extension UInt32: JSONWritable {}
extension UInt64: JSONWritable {}
