import LSMTree

/// Changes that a transaction sees although the tree does not have them yet.
struct Overlay {
    /// A nil value stands for a deleted key. These are younger than the deleted ranges.
    private var values: [[UInt8]: [UInt8]?] = [:]
    private var deletedRanges: [KeyBounds] = []

    var isEmpty: Bool { values.isEmpty && deletedRanges.isEmpty }

    var sortedPuts: [(key: [UInt8], value: [UInt8])] {
        values.compactMap { key, value in value.map { (key: key, value: $0) } }
            .sorted { $0.key.precedes($1.key) }
    }

    /// What the changes make of a key: a value, `.some(nil)` if they delete it, or else nothing.
    subscript(key: [UInt8]) -> [UInt8]?? {
        if let value = values[key] { return value }
        let isDeleted = key.withUnsafeBytes { key in deletedRanges.contains { $0.contains(key) } }
        return isDeleted ? .some(nil) : .none
    }

    func hides(_ key: [UInt8]) -> Bool { self[key] != nil }

    mutating func set(_ key: [UInt8], to value: [UInt8]?) { values[key] = .some(value) }

    mutating func delete(_ range: KeyBounds) {
        values = values.filter { !$0.key.withUnsafeBytes(range.contains) }
        deletedRanges.append(range)
    }

    mutating func add(_ change: StoreBatchFormat.Change) {
        switch change.kind {
        case .put: set(Array(change.key), to: Array(change.value))
        case .delete: set(Array(change.key), to: nil)
        case .rangeDelete: delete(KeyBounds(lower: Array(change.key), upper: Array(change.value)))
        }
    }

    /// Adds the changes that a younger overlay makes within `bounds`.
    mutating func add(_ younger: Overlay, within bounds: KeyBounds) {
        for range in younger.deletedRanges { delete(range) }
        for (key, value) in younger.values where key.withUnsafeBytes(bounds.contains) {
            set(key, to: value)
        }
    }
}
