import ChatModel
import Fuzz

@testable import WireProtocol

extension Endpoint {
    /// What the server reads from a body that is sent to the sample conversation and peer.
    func read(
        _ body: [UInt8], _ encoding: WireEncoding = .json, idempotencyKey: String? = nil
    ) throws -> Input {
        let path = [
            "conversation": "\(WireSamples.conversation)", "user": "\(WireSamples.peer)",
            "seq": "1",
            "emoji": "tada",
        ]
        var request = SampleRequest(encoding, links: SampleLinks(), path: path)
        request.headers["Idempotency-Key"] = idempotencyKey
        return try request.input(of: self, body)
    }

    /// What the server reads from the body that a client writes.
    func received(_ input: Input, _ encoding: WireEncoding) throws -> Input {
        try read(self(input).body?(encoding) ?? [], encoding)
    }

    func answer(_ output: Output, _ encoding: WireEncoding) -> [UInt8] {
        SampleRequest(encoding, links: SampleLinks()).answer(self, with: output)
    }

    /// What a client reads from the server's answer.
    func answered(_ output: Output, _ encoding: WireEncoding) throws -> Output {
        try response.decode(answer(output, encoding), encoding)
    }
}
