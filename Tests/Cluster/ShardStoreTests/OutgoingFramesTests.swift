import RaftCore
import Replication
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

    /// Which of 200 commit notices are held, if a frame follows in time only for some.
    private func heldNotices(isFollowed: (Int) -> Bool) -> [Int] {
        var outgoing = OutgoingFrames()
        outgoing.connect(2)
        let notice = Message(
            from: ReplicaName.replica(of: 1, node: 1, incarnation: 1),
            to: ReplicaName.replica(of: 1, node: 2, incarnation: 1), term: 1,
            body: .append(previousIndex: 1, previousTerm: 1, entries: [], commit: 1))
        var held: [Int] = []
        for number in 0..<200 {
            outgoing.add(GroupMessage(group: 1, message: notice))
            let nowNs = UInt64(number) * StoreLimits.holdNs
            if let endNs = outgoing.holdNotices(at: nowNs, mayHold: true) {
                held.append(number)
                if isFollowed(number) { outgoing.add(.proposed(request: 7, .notLeader), to: 2) }
                let laterNs = outgoing.holdNotices(at: endNs, mayHold: true)
                #expect(laterNs == nil)
            }
            let isDue = outgoing.isDue(2)
            #expect(isDue)
            _ = outgoing.send { frames, _ in frames.count }
        }
        return held
    }

    @Test("Commit notices are held only while frames follow them")
    func holdsInVain() {
        let (never, mostly) = (heldNotices { _ in false }, heldNotices { $0 % 100 > 0 })
        #expect(never == [0, 1, 65, 129, 193])
        #expect(mostly.count == 200)
    }
}
