import ClusterModel
import Replication
import Testing

@testable import ShardStore

@Suite struct ClockOffsetTests {
    /// Node 1 of three, after the others told their time; the own clock says 1,000,000.
    private func links(clocks: [NodeNumber: Milliseconds]) -> ClusterLinks {
        func hello(_ node: NodeNumber) -> PeerHello {
            PeerHello(node: node, incarnation: UInt64(node), cluster: [], clusterName: "test")
        }
        let nodes = (1...3 as ClosedRange<NodeNumber>).map {
            ClusterMap.Node(number: $0, peerAddress: "n\($0):1", url: "")
        }
        let links = ClusterLinks(own: hello(1), nodes: nodes, shards: 2, port: nil)
        for (node, wallMs) in clocks {
            links.note(.connected(hello(node)))
            let gossip = Gossip(load: 0, isReady: true, groupsLed: 0, wallMs: wallMs, mapEpoch: 1)
            links.note(gossip, of: node, wallMs: 1_000_000)
        }
        return links
    }

    @Test("A node gets no leadership while its clock is off, however new it is")
    func wrongClock() {
        for wrongMs: Milliseconds in [1_060_000, 940_000] {
            let links = links(clocks: [2: 1_005_000, 3: wrongMs])
            #expect(links.shouldLead(2) && !links.shouldLead(3) && !links.isClockOff)
        }
        #expect(!links(clocks: [2: 1_000_000]).shouldLead(3), "it has not told its time")
    }

    @Test("A node whose own clock is off lets the others lead")
    func ownClock() {
        let links = links(clocks: [2: 1_060_000, 3: 1_061_000])
        #expect(links.isClockOff && links.shouldLead(2) && links.shouldLead(3))
    }
}
