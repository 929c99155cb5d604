package import ChatModel
import Synchronization

/// What tokens, links and the operator's proof are signed with, the same on all nodes: that with
/// which the cluster began, until it is replaced.
package final class CurrentKey: Sendable {
    private struct State {
        var key: ClusterKey
        var whenChanged: [@Sendable () -> Void] = []
    }

    private let state: Mutex<State>
    private let lastGeneration: Atomic<UInt64> = Atomic(0)

    package init(_ bytes: [UInt8]) {
        state = Mutex(State(key: ClusterKey(number: 0, bytes: bytes)))
    }

    package var present: ClusterKey { state.withLock { $0.key } }

    package var bytes: [UInt8] { present.bytes }

    /// How many there were before it.
    package var number: UInt64 { present.number }

    /// See ``ClusterKey/generation``. Each message asks for it, so it takes no lock.
    package var generation: UInt64 { lastGeneration.load(ordering: .acquiring) }

    /// Signs with a newer one from now on. Returns whether that has signed everybody out.
    package func adopt(_ key: ClusterKey) -> Bool {
        let (signsOut, actions) = state.withLock { state -> (Bool, [@Sendable () -> Void]) in
            guard key.number > state.key.number else { return (false, []) }
            state.key = key
            let former = lastGeneration.exchange(key.generation, ordering: .releasing)
            return (former != key.generation, state.whenChanged)
        }
        for action in actions { action() }
        return signsOut
    }

    /// `action` is called whenever there is another key, on some lane.
    func whenChanged(_ action: @escaping @Sendable () -> Void) {
        state.withLock { $0.whenChanged.append(action) }
    }
}
