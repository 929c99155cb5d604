import Bytes
import Secrets

/// The demand for long-term credentials, with nonces that need no memory.
///
/// Over UDP a nonce proves that the client receives what is sent to its address. A connection has
/// proved that already, so all connections get the same one. That lets one server make the demand
/// and pass the connection on to another: Chromium gives up if an Allocate meets a stale nonce.
struct Challenge {
    static let realm: String = "magpie"
    static let streamNonce: String = "stream"

    let secret: [UInt8]

    static func answer(
        to request: STUNMessage, _ failure: STUNWriter.Failure, nonce: String = streamNonce
    ) -> [UInt8] {
        var answer = STUNWriter(answering: request)
        answer.fail(failure)
        answer.add(.realm, Array(realm.utf8))
        answer.add(.nonce, Array(nonce.utf8))
        return answer.finish()
    }

    func answer(
        to request: STUNMessage, from client: TURNClient, _ failure: STUNWriter.Failure,
        nowMs: UInt64
    ) -> [UInt8] {
        guard case .udp(let address) = client else { return Self.answer(to: request, failure) }
        return Self.answer(to: request, failure, nonce: nonce(address, hour: nowMs / 3_600_000))
    }

    /// A nonce holds in the hour in which it was made, and in the next.
    func accepts(_ given: String, from client: TURNClient, nowMs: UInt64) -> Bool {
        guard case .udp(let address) = client else { return given == Self.streamNonce }
        return [nowMs / 3_600_000, nowMs / 3_600_000 &- 1].contains {
            HMAC.isEqual(Array(given.utf8), Array(nonce(address, hour: $0).utf8))
        }
    }

    private func nonce(_ address: TransportAddress, hour: UInt64) -> String {
        let facts = address.ip.bigEndianBytes + address.port.bigEndianBytes + hour.bigEndianBytes
        return Hex.encode(HMAC.sha256(key: secret, facts).prefix(8))
    }
}
