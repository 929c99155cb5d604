package import Platform

/// Why a table could not be written or read.
package indirect enum TableError: StorageError {
    case corrupt(Corruption)
    case disk(DiskError)

    /// What a corrupt table is found to have where the disk fails to read it.
    package static let readError: String = "a read error (\(DiskError.Reason.inputOutput.words))"

    /// Bytes that the disk cannot give are as lost as wrong ones.
    package init(reading error: DiskError, at offset: UInt64) {
        self =
            error.isUnreadable
            ? .corrupt(file: error.path, offset: offset, expected: "bytes", found: Self.readError)
            : .disk(error)
    }

    package var corruption: Corruption? {
        if case .corrupt(let corruption) = self { corruption } else { nil }
    }

    package var diskError: DiskError? { if case .disk(let error) = self { error } else { nil } }

    package var description: String {
        switch self {
        case .corrupt(let corruption): corruption.description
        case .disk(let error): error.description
        }
    }
}
