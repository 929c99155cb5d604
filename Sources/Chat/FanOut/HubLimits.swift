/// Every bound of a ``Hub``, in one place.
package struct HubLimits: Equatable, Sendable {
    /// Live sockets of the node.
    package var endpoints = 200_000
    /// Live sockets of one user.
    package var endpointsPerUser = 64
    /// Event loops and relays that have sockets.
    package let loops = 512
    /// Conversations that one socket watches.
    package var watchedConversations = 64
    /// Users that one socket watches.
    package let watchedUsers = 512
    /// Receivers (socket and event) collected before the hub flushes by itself.
    package var collectedReceivers = 65_536

    package init() {}
}
