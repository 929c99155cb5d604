import ChatModel
import FanOut
import RelayLink
import Testing
import WireProtocol

@Suite struct RelayedFrameTests {
    private struct Links: MediaLinks {
        func url(for blob: BlobID, in place: MediaPlace) -> String { "/signed/\(blob)/\(place)" }
    }

    @Test("A relay writes every frame as its node would have, links included")
    func unchanged() throws {
        for frame in WireSamples.serverFrames {
            let bytes = DownwardWriter.encode(
                .event(.frame(frame), sockets: [1]), number: 2, links: Links())
            let kept = SignedURLs()
            guard
                case .event(.frame(let relayed), _) = try DownwardReader(keepingLinksIn: kept)
                    .decode(bytes).frame
            else {
                Issue.record("\(frame) is lost")
                continue
            }
            #expect(
                ServerFrameEncoder.encode(relayed, id: nil, .json, links: kept)
                    == ServerFrameEncoder.encode(frame, id: nil, .json, links: Links()))
        }
    }
}
