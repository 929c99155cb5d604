/// A JSON value whose shape nobody vouches for: whatever is missing or of another type is nil.
///
/// Nesting has no limit, so a caller that descends without one must not recurse.
package struct JSON: Sendable {
    private enum Value: Sendable {
        /// With the bytes that could not be read, if there were any.
        case missing([UInt8])
        case parsed(JSONDocument, node: Int)
        case object([String: JSON])
        case text(String)
    }

    private let value: Value
    /// Whether only an excerpt was read, because the value is too large.
    package private(set) var isCut = false

    private init(value: Value) { self.value = value }

    package init(_ bytes: [UInt8], isCut: Bool = false) {
        let document = isCut ? nil : JSONDocument(bytes)
        self.init(value: document.map { .parsed($0, node: 0) } ?? .missing(bytes))
        self.isCut = isCut
    }

    package init(object: [String: JSON]) { self.init(value: .object(object)) }

    package init(text: String) { self.init(value: .text(text.withoutControls)) }

    /// False for null too.
    package var exists: Bool { kind != nil && kind != .null }

    /// Whether the field is there, and says null.
    package var isNull: Bool { kind == .null }

    /// Also for an empty one.
    package var isObject: Bool { kind == .object }

    /// Of repeated keys, the last counts. Time is linear in the number of members.
    package subscript(key: String) -> JSON {
        switch value {
        case .object(let members): members[key] ?? JSON(value: .missing([]))
        case .parsed(let document, let node):
            JSON(
                value: document.member(key, of: node).map { .parsed(document, node: $0) }
                    ?? .missing([]))
        case .missing, .text: JSON(value: .missing([]))
        }
    }

    /// Empty unless it is an object.
    package var members: [String: JSON] {
        if case .object(let members) = value { return members }
        let all = isObject ? children : []
        let pairs = stride(from: 1, to: all.count, by: 2).map { (all[$0 - 1].text ?? "", all[$0]) }
        return Dictionary(pairs) { _, last in last }
    }

    /// Empty unless it is an array.
    package var array: [JSON] { kind == .array ? children : [] }

    /// A string without control characters, or a number as it is written. Never empty.
    package var text: String? { kind == .string || kind == .number ? scalar?.nonEmpty : nil }

    /// Also from a string of digits.
    package var integer: Int? {
        guard let text else { return nil }
        return Int(text) ?? (kind == .number ? Double(text).flatMap { Int(exactly: $0) } : nil)
    }

    /// Also for 1, and for the texts `true` and `1` that forms have.
    package var isTrue: Bool { scalar == "true" || scalar == "1" }

    /// The opposite of what `isTrue` accepts. A missing value is neither.
    package var isFalse: Bool { scalar == "false" || scalar == "0" }

    /// What was read, on one line, for people who want to see what was left out.
    package var spelled: String {
        switch value {
        case .missing(let bytes): String(decoding: bytes, as: UTF8.self)
        case .parsed(let document, let node): document.spelling(of: node)
        case .object, .text: text ?? ""
        }
    }

    private var kind: JSONDocument.Kind? {
        switch value {
        case .missing: nil
        case .parsed(let document, let node): document.kind(of: node)
        case .object: .object
        case .text: .string
        }
    }

    private var scalar: String? {
        switch value {
        case .parsed(let document, let node): document.text(of: node)
        case .text(let text): text
        case .missing, .object: nil
        }
    }

    private var children: [JSON] {
        guard case .parsed(let document, let node) = value else { return [] }
        return document.children(of: node).map { JSON(value: .parsed(document, node: $0)) }
    }
}
