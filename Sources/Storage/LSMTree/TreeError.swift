package import Platform
import SortedTable

/// Why the tree could not read or keep rows.
package enum TreeError: StorageError {
    case disk(DiskError)
    case corrupt(Corruption)
    /// The tables on disk name a keyspace that the options do not.
    case unknownKeyspace(UInt8)
    /// A read reached a key outside the ``HeldRanges``.
    case notHeld(keyspace: UInt8, key: [UInt8])

    init(_ error: TableError) {
        switch error {
        case .disk(let error): self = .disk(error)
        case .corrupt(let corruption): self = .corrupt(corruption)
        }
    }

    /// What was missing, when that is all: see ``DiskError/shortage``.
    package var shortage: DiskError.Shortage? { diskError?.shortage }

    /// Whether bytes that had been durable are wrong, gone or unreadable.
    package var isDamage: Bool { corruption != nil || diskError?.isUnreadable == true }

    /// Whether the disk failed to read, which may pass.
    package var isReadError: Bool {
        corruption?.found == TableError.readError || diskError?.isUnreadable == true
    }

    package var corruption: Corruption? {
        if case .corrupt(let corruption) = self { corruption } else { nil }
    }

    package var diskError: DiskError? { if case .disk(let error) = self { error } else { nil } }

    package var description: String {
        switch self {
        case .disk(let error): error.description
        case .corrupt(let corruption): corruption.description
        case .unknownKeyspace(let number):
            "the tables hold keyspace \(number), which the options do not know"
        case .notHeld(let keyspace, let key):
            "the rows of keyspace \(keyspace) from key \(key) on are not held here"
        }
    }
}

/// Runs `body` and wraps its disk error.
func asTreeError<Result: ~Copyable>(
    disk body: () throws(DiskError) -> Result
) throws(TreeError) -> Result {
    do throws(DiskError) {
        return try body()
    } catch {
        throw .disk(error)
    }
}
