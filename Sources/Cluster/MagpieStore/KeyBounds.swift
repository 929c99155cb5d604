import Bytes

/// The keys from `lower` up to but excluding `upper`. Without `upper`, the top is open.
struct KeyBounds: Sendable {
    let lower: [UInt8]
    let upper: [UInt8]?

    func contains(_ key: UnsafeRawBufferPointer) -> Bool {
        lower.withUnsafeBytes { OrderedKey.compare($0, key) <= 0 } && isBelowUpper(key)
    }

    /// Whether the keys from `start` up to but excluding `end` may include one of these.
    func overlaps(_ start: UnsafeRawBufferPointer, _ end: UnsafeRawBufferPointer) -> Bool {
        lower.withUnsafeBytes { OrderedKey.compare($0, end) < 0 } && isBelowUpper(start)
    }

    func checkLimits() throws(StoreError) {
        if let error = StoreError.excess(keyBytes: max(lower.count, upper?.count ?? 0)) {
            throw error
        }
    }

    private func isBelowUpper(_ key: UnsafeRawBufferPointer) -> Bool {
        upper?.withUnsafeBytes { OrderedKey.compare(key, $0) < 0 } ?? true
    }
}

extension [UInt8] {
    /// Whether this key sorts before `other`.
    func precedes(_ other: [UInt8]) -> Bool {
        withUnsafeBytes { key in other.withUnsafeBytes { OrderedKey.compare(key, $0) < 0 } }
    }
}
