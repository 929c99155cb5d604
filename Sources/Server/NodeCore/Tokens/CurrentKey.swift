package import ChatModel
import Synchronization

/// What tokens, links and the operator's proof are signed with, the same on all nodes: that with
/// which the cluster began, until an operator has made another. Then nothing that was signed before
/// is good any more.
package final class CurrentKey: Sendable {
    private struct State {
        var key: ClusterKey
        var whenChanged: @Sendable () -> Void = {}
    }

    private let state: Mutex<State>

    package init(_ bytes: [UInt8]) {
        state = Mutex(State(key: ClusterKey(number: 0, bytes: bytes)))
    }

    package var bytes: [UInt8] { state.withLock { $0.key.bytes } }

    /// How many there were before it.
    package var number: UInt64 { state.withLock { $0.key.number } }

    /// Signs with a newer one from now on; false when it is none.
    package func adopt(_ key: ClusterKey) -> Bool {
        let whenChanged = state.withLock { state -> (@Sendable () -> Void)? in
            guard key.number > state.key.number else { return nil }
            state.key = key
            return state.whenChanged
        }
        whenChanged?()
        return whenChanged != nil
    }

    /// `action` is called whenever there is another key, on some lane.
    func whenChanged(_ action: @escaping @Sendable () -> Void) {
        state.withLock { $0.whenChanged = action }
    }
}
