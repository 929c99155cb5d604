/// What a ``TURNServer`` has done since it started.
package struct TURNCounters: Equatable, Sendable {
    package internal(set) var grantedAllocations: Int = 0
    package internal(set) var relayedPackets: Int = 0
    package internal(set) var relayedBytes: Int = 0
    /// Requests that got an error, other than the first demand for credentials or a new nonce.
    package internal(set) var refusedRequests: Int = 0
    package internal(set) var malformedPackets: Int = 0
    /// Data without a receiver in the sender's room. Browsers send some in every call.
    package internal(set) var undeliverablePackets: Int = 0
    /// Packets and requests that were dropped because of a rate.
    package internal(set) var limitedPackets: Int = 0
}
