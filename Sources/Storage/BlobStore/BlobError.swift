package import Platform

extension Corruption {
    init(_ error: DiskError, at offset: UInt64) {
        self.init(
            file: error.path, offset: offset, expected: "readable bytes", found: "\(error)")
    }
}

/// Why the store could not do what it was asked.
package enum BlobError: StorageError {
    /// No such blob, or none that can be read any more.
    case missing(BlobHash)
    /// The range is not inside the blob of this many bytes.
    case range(UInt64)
    /// The blob is longer than the store takes.
    case tooLong(maximum: UInt64)
    case corrupt(Corruption)
    case disk(DiskError)
    /// An earlier sync failed: the store takes no more blobs.
    case dead
    /// The upload was finished or abandoned before.
    case finished

    package var corruption: Corruption? {
        if case .corrupt(let corruption) = self { corruption } else { nil }
    }

    package var diskError: DiskError? { if case .disk(let error) = self { error } else { nil } }

    package var description: String {
        switch self {
        case .missing(let hash): "no blob \(hash)"
        case .range(let length): "the range is not inside a blob of \(length) bytes"
        case .tooLong(let maximum): "the blob is longer than \(maximum) bytes"
        case .corrupt(let corruption): "\(corruption)"
        case .disk(let error): "\(error)"
        case .dead: "the blob store is dead: an earlier sync failed"
        case .finished: "the upload has ended"
        }
    }
}

/// Runs `body` and turns an error of the disk into one of the store.
@inline(__always)
func onDisk<Value>(_ body: () throws(DiskError) -> Value) throws(BlobError) -> Value {
    do {
        return try body()
    } catch {
        throw .disk(error)
    }
}
