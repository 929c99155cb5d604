/// An IP address and a port.
package struct TransportAddress: Hashable, Sendable {
    // Swift 6.3 misaligns a `UInt128` in the payload of an enum, and the program crashes.
    let high: UInt64
    let low: UInt64
    package let port: UInt16

    /// The first byte of the address is the most significant one of `ipv4`.
    package init(ipv4: UInt32, port: UInt16) {
        self.init(ipv6: 0xFFFF << 32 | UInt128(ipv4), port: port)
    }

    /// The first byte of the address is the most significant one of `ipv6`.
    package init(ipv6: UInt128, port: UInt16) {
        (high, low, self.port) = (UInt64(ipv6 >> 64), UInt64(truncatingIfNeeded: ipv6), port)
    }

    /// The address as IPv6 has it, which maps one of IPv4 to `::ffff:a.b.c.d`.
    var ip: UInt128 { UInt128(high) << 64 | UInt128(low) }

    /// Nil for an address of IPv6.
    var ipv4: UInt32? { high == 0 && low >> 32 == 0xFFFF ? UInt32(truncatingIfNeeded: low) : nil }

    /// The made-up address of all allocations: 203.0.113.217, which RFC 5737 keeps out of networks.
    /// Browsers try it directly too, so it is not 192.0.2.1, which some networks use all the same.
    static var relayedIP: UInt32 { 0xCB00_71D9 }

    static func relayed(port: UInt16) -> TransportAddress { .init(ipv4: relayedIP, port: port) }

    var isRelayed: Bool { self == .relayed(port: port) }
}
