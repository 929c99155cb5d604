/// `GET /admin/relays`.
package struct RelayList: Codable, Sendable {
    /// One relay, as its node sees it.
    package struct Relay: Codable, Sendable {
        /// Where its link comes from.
        package let address: String
        /// Where it says that clients reach it.
        package let url: String
        /// How long it has been linked.
        package let seconds: Int
        /// Its clients that have signed in.
        package let sockets: Int
        /// What waits to be sent to it.
        package let waitingBytes: Int
        /// Events that were dropped because too much waited.
        package let droppedEvents: UInt64
    }

    /// The relays of the node that answers, the oldest link first.
    package let relays: [Relay]
}
