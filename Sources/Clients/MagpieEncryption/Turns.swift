internal import Synchronization

/// Lets one task at a time work on each key, in the order of their coming. An actor would let the
/// next one in at every `await`.
final class Turns<Key: Hashable & Sendable>: Sendable {
    /// A key is here while somebody has the turn.
    private let waiting = Mutex<[Key: ArraySlice<CheckedContinuation<Void, Never>>]>([:])

    func take<Value>(_ key: Key, _ work: () async throws -> Value) async rethrows -> Value {
        await withCheckedContinuation { call in
            let isFree = waiting.withLock { waiting in
                let isFree = waiting[key] == nil
                waiting[key, default: []] += isFree ? [] : [call]
                return isFree
            }
            if isFree { call.resume() }
        }
        defer {
            let next = waiting.withLock { waiting in
                let next = waiting[key]?.popFirst()
                if next == nil { waiting[key] = nil }
                return next
            }
            next?.resume()
        }
        return try await work()
    }
}
