import ChatModel
import Replication
import ShardStore
import Testing

@testable import ChatMedia
@testable import ClusterControl

@Suite struct JoiningTests {
    private enum Node { case voter, deadVoter, filled, copying, abandoned }

    /// The nodes that may vote from now on.
    private func promoted(_ nodes: Node...) -> [NodeNumber] {
        let owners = ShardMap(dataShards: 1)
        var view = ClusterView(
            map: ClusterMap(epoch: 2, nodes: []), owners: owners, nowMs: 0,
            work: ClusterWork([:], shards: owners))
        for (number, kind) in zip(NodeNumber(1)..., nodes) {
            var node = ClusterMap.Node(number: number, peerAddress: "", url: "")
            node.isJoining = kind != .voter && kind != .deadVoter
            node.site.isStandby = node.isJoining
            view.map.nodes.append(node)
            var media = MediaReport()
            (media.isCompared, media.missingFiles) = (true, kind == .copying ? 1 : 0)
            let runs = kind != .deadVoter && kind != .abandoned
            view.nodes.append(
                NodeReport(
                    number: number, url: "", peerAddress: "", isSelf: number == 1,
                    isConnected: runs, isReady: runs, load: 0, groupsLed: 0,
                    media: runs ? media : nil))
        }
        guard case .endJoining(let chosen)? = JoinSteps(view: view).steps.compactMap(\.order).first
        else { return [] }
        return chosen
    }

    @Test("New nodes vote only if the cluster then survives the loss of any one voter")
    func votes() {
        #expect(promoted(.voter, .filled) == [])
        #expect(promoted(.voter, .filled, .copying) == [])
        #expect(promoted(.voter, .abandoned, .filled) == [])
        #expect(promoted(.voter, .filled, .filled) == [2, 3])
        #expect(promoted(.voter, .abandoned, .filled, .filled) == [3, 4])
        #expect(promoted(.voter, .voter, .filled) == [3])
        #expect(promoted(.voter, .voter, .voter, .filled) == [4])
        #expect(promoted(.voter, .voter, .deadVoter, .filled) == [])
    }
}
