/// A 64-bit number that JSON holds as a string, because JavaScript would round it.
package struct QuotedInteger: Codable, CustomStringConvertible, Sendable {
    /// The number itself.
    package let value: UInt64

    /// The decimal digits.
    package var description: String { String(value) }

    init(_ value: some BinaryInteger) { self.value = UInt64(clamping: value) }

    package init(from decoder: any Decoder) throws {
        let field = try decoder.singleValueContainer()
        guard let value = UInt64(try field.decode(String.self)) else {
            throw DecodingError.dataCorruptedError(in: field, debugDescription: "expected a number")
        }
        self.value = value
    }

    /// Writes the digits in quotes.
    package func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }
}
