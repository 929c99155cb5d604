/// The bounds of a ``TURNServer``.
package struct TURNLimits: Sendable {
    /// At most 16,384, the number of made-up ports.
    package var allocations: Int = 8192
    package var allocationsPerRoom: Int = 640
    /// A browser makes one for each peer, network interface and way to the server.
    package var allocationsPerOwner: Int = 128
    /// For one allocation. A further channel replaces the one that was bound longest ago.
    package var channels: Int = 32
    package var bytesPerSecond: Int = 64 << 20
    /// A camera and a screen for each of four peers take about 2.5 MB a second.
    package var bytesPerSecondPerOwner: Int = 4 << 20
    /// For one allocation, and for all clients without one at an IP address.
    package var requestsPerSecond: Int = 100

    /// Limits that lie above what calls need.
    package init() {}
}
