internal import Synchronization

/// The device's bearer token, shared by the parts of a client so that all see its renewal.
package final class CurrentToken: Sendable {
    private let text: Mutex<String>

    init(_ token: String) { text = Mutex(token) }

    /// The token as it is now.
    package var value: String {
        get { text.withLock { $0 } }
        set { text.withLock { $0 = newValue } }
    }
}
