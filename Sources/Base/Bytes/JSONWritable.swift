/// A value that can be written as JSON. Unlike `JSONEncoder`, this keeps the order of members.
package protocol JSONWritable: Sendable {
    /// The value on one line.
    var jsonText: String { get }
}

/// An object whose members keep their order. A literal leaves out those that are nil.
package struct JSONObject: JSONWritable, ExpressibleByDictionaryLiteral {
    /// The names must differ.
    package var members: [(String, any JSONWritable)]

    package init(members: [(String, any JSONWritable)]) { self.members = members }

    package init(dictionaryLiteral members: (String, (any JSONWritable)?)...) {
        self.members = members.compactMap { name, value in value.map { (name, $0) } }
    }

    package var jsonText: String {
        "{" + members.map { "\($0.jsonText):\($1.jsonText)" }.joined(separator: ",") + "}"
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
    package let jsonText: String

    package init(_ items: [any JSONWritable]) {
        jsonText = "[" + items.map(\.jsonText).joined(separator: ",") + "]"
    }
}

extension Array: JSONWritable where Element: JSONWritable {
    package var jsonText: String { JSONList(self).jsonText }
}

extension String: JSONWritable {
    package var jsonText: String { JSONText.quoted(self) }
}

extension JSONWritable where Self: LosslessStringConvertible {
    /// Flags and numbers, which must be finite, are written as Swift writes them.
    package var jsonText: String { description }
}

extension Bool: JSONWritable {}
extension Double: JSONWritable {}
extension Int: JSONWritable {}
extension UInt8: JSONWritable {}
extension UInt32: JSONWritable {}
extension UInt64: JSONWritable {}
