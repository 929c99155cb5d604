/// Bytes that had been durable, and are now wrong, gone or unreadable. Every store reports damage
/// by this type, and never cuts it off or guesses what was there.
package struct Corruption: Equatable, Sendable, CustomStringConvertible {
    /// The path of the file, or of a directory if its files do not fit together.
    package let file: String
    package let offset: UInt64
    package let expected: String
    package let found: String

    package init(file: String, offset: UInt64 = 0, expected: String, found: String) {
        self.file = file
        self.offset = offset
        self.expected = expected
        self.found = found
    }

    /// The description without its first word, for a list of damage.
    package var finding: String {
        "\(file) at offset \(offset): expected \(expected), found \(found)"
    }

    package var description: String { "corrupt " + finding }
}

/// The error of a store, which may be the disk's or a ``Corruption``.
package protocol StorageError: DiskErrorCarrier, Equatable, CustomStringConvertible {
    static func corrupt(_ corruption: Corruption) -> Self
    var corruption: Corruption? { get }
}

extension StorageError {
    /// The error for a new ``Corruption``.
    package static func corrupt(
        file: String, offset: UInt64 = 0, expected: String, found: String
    ) -> Self {
        corrupt(Corruption(file: file, offset: offset, expected: expected, found: found))
    }
}
