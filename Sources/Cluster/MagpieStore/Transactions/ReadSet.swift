import Bytes
import LSMTree

/// What a running transaction has read.
// The lock of the commit queue protects the variables.
final class ReadSet: @unchecked Sendable {
    /// Whether writes to these keys must wait for the transaction, instead of overtaking it.
    let isReserved: Bool
    /// Set once a write has overtaken the transaction: the store as it was just before.
    var frozen: PendingState?
    private var ranges: [KeyBounds] = []
    private var keys: [[UInt8]] = []
    /// Spares each written row a search of `keys`. A collision costs only a second run.
    private var hashes: Set<UInt64> = []

    init(isReserved: Bool) { self.isReserved = isReserved }

    func add(_ range: KeyBounds) { ranges.append(range) }

    func add(_ key: [UInt8]) {
        keys.append(key)
        hashes.insert(Checksum.xxh3(key))
    }

    func isTouched(by command: [UInt8]) -> Bool {
        if keys.isEmpty && ranges.isEmpty { return false }
        var isTouched = false
        StoreBatchFormat.visit(own: command) { isTouched = isTouched || isAffected(by: $0) }
        return isTouched
    }

    private func isAffected(by change: StoreBatchFormat.Change) -> Bool {
        if ranges.contains(where: change.touches) { return true }
        guard change.kind == .rangeDelete else { return hashes.contains(Checksum.xxh3(change.key)) }
        return keys.contains { $0.withUnsafeBytes(change.touches) }
    }
}

extension StoreBatchFormat.Change {
    func touches(_ other: UnsafeRawBufferPointer) -> Bool {
        let order = OrderedKey.compare(key, other)
        return kind == .rangeDelete
            ? order <= 0 && OrderedKey.compare(other, value) < 0 : order == 0
    }

    func touches(_ range: KeyBounds) -> Bool {
        kind == .rangeDelete ? range.overlaps(key, value) : range.contains(key)
    }
}
