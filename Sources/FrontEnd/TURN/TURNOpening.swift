/// A packet at the start of a connection, for a caller that has yet to choose the server.
///
/// A browser names its username only in its second request, after a demand for credentials.
package enum TURNOpening: Equatable, Sendable {
    /// Send this, and look at the next packet.
    case answer([UInt8])
    /// Give this packet and all later ones to the server of this username, which is not verified.
    case username(String)
    /// Close the connection.
    case malformed

    /// Reads one packet, as ``TURNFraming`` has found it.
    package init(_ packet: UnsafeRawBufferPointer) {
        guard let request = STUNMessage(packet), request.isRequest else {
            self = .malformed
            return
        }
        self =
            request.text(.username).map { .username($0) }
            ?? .answer(Challenge.answer(to: request, .unauthenticated))
    }
}
