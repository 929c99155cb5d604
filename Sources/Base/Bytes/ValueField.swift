/// One of the parts with which the values of a keyspace usually begin. A table that knows them
/// stores like parts of its rows together, where they compress far better.
///
/// The fields are only a hint: a value that has other parts is stored whole.
package enum ValueField: Equatable, Sendable {
    /// So many bytes, from 1 to 254.
    case bytes(UInt8)
    /// A varint that is close to the same field of the row before.
    case number
    /// A varint that is close to the count of the value's bytes after the last field.
    case length
}
