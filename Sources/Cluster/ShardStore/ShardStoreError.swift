package import LSMTree
package import Platform
package import RecordLog

/// Why a store cannot be opened.
package enum ShardStoreError: DiskErrorCarrier, Sendable, CustomStringConvertible {
    case tree(TreeError)
    case log(LogError)
    /// The manifest speaks of other shards or replicas than the node.
    case foreign(String)

    /// Says whether tree or log has failed; other errors stay as they are.
    package static func wrapping(_ error: any Error) -> any Error {
        (error as? TreeError).map(tree) ?? (error as? LogError).map(log) ?? error
    }

    /// The disk's error, when it is to blame.
    package var diskError: DiskError? {
        switch self {
        case .tree(let error): error.diskError
        case .log(let error): error.diskError
        case .foreign: nil
        }
    }

    /// Whether the disk failed to read, which may pass.
    package var isReadError: Bool {
        if case .tree(let error) = self {
            error.isReadError
        } else {
            diskError?.isUnreadable ?? false
        }
    }

    package var description: String {
        switch self {
        case .tree(let error): error.description
        case .log(let error): error.description
        case .foreign(let what): what
        }
    }
}

extension TreeError {
    /// True when the disk has no room.
    package var isFull: Bool {
        diskError?.reason == .noSpace
    }
}
