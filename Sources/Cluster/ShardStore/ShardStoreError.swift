package import LSMTree
package import Platform
package import RecordLog

/// Why a store cannot be opened.
package enum ShardStoreError: DiskErrorCarrier, Sendable, CustomStringConvertible {
    /// The tree.
    case tree(TreeError)
    /// The log.
    case log(LogError)
    /// The manifest speaks of other shards or replicas than the node.
    case foreign(String)

    /// The disk's error, when it is to blame.
    package var diskError: DiskError? {
        switch self {
        case .tree(let error): error.diskError
        case .log(let error): error.diskError
        case .foreign: nil
        }
    }

    /// One line for people.
    package var description: String {
        switch self {
        case .tree(let error): error.description
        case .log(let error): error.description
        case .foreign(let what): what
        }
    }
}

extension LogError {
    /// True when bytes that were durable can't be read.
    package var isCorrupt: Bool { if case .corrupt = self { true } else { false } }
}

extension TreeError {
    /// True when bytes that were durable can't be read.
    package var isCorrupt: Bool { if case .corrupt = self { true } else { false } }
    /// True when the disk has no room.
    package var isFull: Bool {
        diskError?.reason == .noSpace
    }
}
