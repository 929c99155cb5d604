package import Platform

/// Why an index could not be written or read.
package indirect enum SearchError: StorageError {
    case corrupt(Corruption)
    case disk(DiskError)
    /// The index was made with another tokenizer.
    case outdated(found: TokenVersion)
    /// The file is of another version of the format.
    case otherFormat(file: String, version: UInt32)
    /// More than one file can number: of what, and how many at most.
    case tooLarge(what: String, max: UInt64)

    package var corruption: Corruption? {
        if case .corrupt(let corruption) = self { corruption } else { nil }
    }

    package var diskError: DiskError? { if case .disk(let error) = self { error } else { nil } }

    package var description: String {
        switch self {
        case .corrupt(let corruption): corruption.description
        case .disk(let error): error.description
        case .outdated(let found):
            "index of tokenizer \(found.tokenizer), Unicode \(found.unicode)"
        case .otherFormat(let file, let version):
            "index file \(file) is of format version \(version)"
        case .tooLarge(let what, let max):
            "too many \(what) for one segment: at most \(max)"
        }
    }

    /// True when the index must be thrown away and made anew from the messages.
    package var needsRebuild: Bool {
        switch self {
        case .corrupt, .outdated, .otherFormat: true
        case .disk, .tooLarge: false
        }
    }

    /// Runs a disk operation; its error becomes ``disk(_:)``.
    @inline(__always)
    static func atDisk<Value>(
        _ body: () throws(DiskError) -> Value
    ) throws(SearchError) -> Value {
        do { return try body() } catch { throw .disk(error) }
    }

    /// Reads a file of an index, or learns something of it. What the disk cannot read is corruption
    /// like any other: the index is made anew, elsewhere on the disk.
    static func whileReading<Value>(
        _ path: String, _ body: () throws(DiskError) -> Value
    ) throws(SearchError) -> Value {
        do { return try body() } catch { throw reading(path, error) }
    }

    /// What an error of reading a file of an index means.
    static func reading(_ path: String, _ error: DiskError) -> SearchError {
        if error.reason != .inputOutput { return .disk(error) }
        return .corrupt(file: path, expected: readable, found: "\(error)")
    }

    private static let readable: String = "readable bytes"

    /// Reads once more after a pause if the disk fails, since a rebuild can take hours.
    static func patiently<Value>(
        _ files: any FileSystem, _ read: () throws(SearchError) -> Value
    ) throws(SearchError) -> Value {
        do {
            return try read()
        } catch {
            guard error.corruption?.expected == readable else { throw error }
        }
        files.waitForDevice()
        return try read()
    }
}
