/// A packet at the start of a connection, for a caller that has yet to choose the server.
///
/// A browser names its username only in its second request, after a demand for credentials.
package enum TURNOpening: Equatable, Sendable {
    /// Send this, and look at the next packet.
    case answer([UInt8])
    /// Give this packet and all later ones to the server of this username, which has signed it.
    case username(String)
    /// Its credentials are wrong or expired. Let any server refuse it, and look at the next packet.
    case unverified
    /// Close the connection.
    case malformed

    /// Reads one packet, as ``TURNFraming`` has found it.
    package init(_ packet: UnsafeRawBufferPointer, accounts: (String) -> TURNAccount?) {
        guard let request = STUNMessage(packet), request.isRequest else {
            self = .malformed
            return
        }
        guard let username = request.text(.username) else {
            self = .answer(Challenge.answer(to: request, .unauthenticated))
            return
        }
        let isSigned = accounts(username)?.key(of: username).map { request.isSigned(with: $0) }
        self = isSigned == true ? .username(username) : .unverified
    }
}
