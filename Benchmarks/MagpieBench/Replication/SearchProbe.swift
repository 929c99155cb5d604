import ChatModel
import MagpieClient
import NIOCore

/// Sends a word that no other message has to one node, and searches for it on the next.
struct SearchProbe {
    private static let secondsMax = 30

    let nodes: MagpieNodes
    let user: MagpieLink.User
    let loop: any EventLoop

    /// Seconds from the acknowledgement until an answer has the message. Each call has its own
    /// `number`.
    func secondsUntilFound(_ number: Int) throws -> Double {
        let (word, token) = ("probe\(number)", user.token)
        let cid = ClientMessageID(high: 1, low: UInt64(number))
        let call = HTTPCall(
            "POST", "/v1/conversations/\(user.conversations[0])/entries", token: token,
            contentType: "application/json",
            body: Array(#"{"cid":"\#(cid)","text":"\#(word)"}"#.utf8))
        let writer = nodes.pools[number % nodes.pools.count]
        let reader = nodes.clients[(number + 1) % nodes.pools.count]
        let status = try loop.wait { try await writer.call(call).status }
        guard status == 201 else { throw EngineError("magpie answers \(status) to a message") }
        let start = Meter.now()
        let isFound = try Pause.until(Self.secondsMax) {
            try !loop.wait { try await reader.search(SearchQuery(text: word), token: token) }.hits
                .isEmpty
        }
        guard isFound else {
            throw EngineError("magpie does not find a message after \(Self.secondsMax) s")
        }
        return Double(Meter.now() &- start) / 1e9
    }
}
