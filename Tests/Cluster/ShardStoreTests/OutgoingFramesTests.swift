import Testing

@testable import ShardStore

struct OutgoingFramesTests {
    @Test("Behind a frame that does not fit, requests are lost, but answers still leave")
    func refusedFrame() {
        var outgoing = OutgoingFrames()
        outgoing.connect(2)
        let answer = PeerFrame.proposed(request: 7, .notLeader)
        outgoing.add(.readAsk(request: 1, shards: Array(0..<100)), to: 2, as: .read(1))
        outgoing.add(.readAsk(request: 2, shards: [0]), to: 2, as: .read(2))
        outgoing.add(answer, to: 2)
        var sent: [[UInt8]] = []
        let lost = outgoing.send { frames, _ in
            let taken = frames.prefix { $0.count < 50 }
            sent += taken
            return taken.count
        }
        #expect(lost == [.read(1), .read(2)])
        #expect(sent == [answer.encoded()])
    }
}
