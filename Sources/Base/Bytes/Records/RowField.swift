/// A decoded part of a row, for dumps. Its case says who may see it.
package enum RowField: Sendable {
    case number(UInt64)
    case signed(Int64)
    case flag(Bool)
    case time(ms: UInt64)
    /// An identifier as UUID text.
    case id(String)
    /// A name that Magpie or the operator has chosen, or a hash.
    case word(String)
    /// What people wrote.
    case text(String)
    /// Stands in for a password hash, token or key, whose bytes never get this far.
    case secret
    case list([RowField])
    case record([(name: String, value: RowField)])

    /// The fields of a record, in order; none for the other cases.
    package var members: [(name: String, value: RowField)] {
        if case .record(let members) = self { members } else { [] }
    }

    /// The field of a record that has this name.
    package subscript(name: String) -> RowField? { members.first { $0.name == name }?.value }
}
