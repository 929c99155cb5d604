/// Where packets come from and go to. A client has at most one allocation.
package enum TURNClient: Hashable, Sendable {
    /// Whoever sends datagrams from this address.
    case udp(TransportAddress)
    /// A connection by TCP or TLS, under a number that the caller never uses again.
    case stream(UInt64)

    /// Whether it is a connection.
    package var isStream: Bool { if case .stream = self { true } else { false } }
}
