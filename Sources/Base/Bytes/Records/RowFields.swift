/// The named fields of a value, written as a dictionary literal. Those that are nil are left out.
package struct RowFields: ExpressibleByDictionaryLiteral, FieldConvertible {
    private var members: [(name: String, value: RowField)] = []

    init() {}

    package init(dictionaryLiteral fields: (String, (any FieldConvertible)?)...) {
        members.reserveCapacity(fields.count)
        for case (let name, let value?) in fields { members.append((name, value.asField)) }
    }

    package var asField: RowField { .record(members) }

    /// These fields, and then the others.
    package func adding(_ other: RowFields) -> RowFields {
        var sum = self
        sum.members += other.members
        return sum
    }
}

/// What can be a field as it is. Strings and bytes cannot, so each use must say whether they are
/// plain, people's text or secret.
package protocol FieldConvertible {
    var asField: RowField { get }
}

/// A type that dumps show field by field. The names appear in JSON, so they never change.
package protocol FieldRecord: FieldConvertible {
    var fields: RowFields { get }
}

extension FieldRecord {
    package var asField: RowField { fields.asField }
}

extension FieldConvertible where Self: BinaryInteger {
    package var asField: RowField { .number(UInt64(clamping: self)) }
}

extension Int: FieldConvertible {}
extension UInt16: FieldConvertible {}
extension UInt32: FieldConvertible {}

extension UInt64: FieldConvertible {
    package var asTime: RowField { .time(ms: self) }
    /// For a difference that is stored modulo 2⁶⁴.
    package var asSigned: RowField { .signed(Int64(bitPattern: self)) }
    package var unlessZero: RowField? { self == 0 ? nil : asField }
}

extension Bool: FieldConvertible {
    package var asField: RowField { .flag(self) }
}

extension RowField: FieldConvertible {
    package var asField: RowField { self }
}

extension Array: FieldConvertible where Element: FieldConvertible {
    // A key path of a generic type would be built anew for each row.
    package var asField: RowField { .list(map { $0.asField }) }
}

extension [UInt8] {
    package var asHex: RowField { .word(Hex.encode(self)) }
    package var asSecret: RowField? { isEmpty ? nil : .secret }
}

extension String {
    package var asWord: RowField { .word(self) }
    package var asText: RowField { .text(self) }
    package var asSecret: RowField? { isEmpty ? nil : .secret }
}
