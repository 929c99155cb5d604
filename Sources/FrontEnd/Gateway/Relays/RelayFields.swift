/// How a relay addresses its node over HTTP. It has fields of its own, since a proxy before the
/// node overwrites `X-Forwarded-For` and its like.
package enum RelayFields {
    /// Where a relay opens its link.
    package static let path = "/relay"
    /// The version of the link's frames.
    package static let subprotocol = "magpie.relay.1"
    /// The relay's token. Without a valid one, the other fields count for nothing.
    package static let token = "magpie-relay"
    /// The URL under which the client, or any client, reaches the relay. The node puts it into its
    /// answers where it would otherwise put a node's URL.
    package static let url = "magpie-relay-url"
    /// The client's address, where the relay knows it.
    package static let client = "magpie-relay-for"
}
