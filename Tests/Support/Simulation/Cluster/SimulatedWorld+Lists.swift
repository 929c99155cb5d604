import ChatEngine
import ChatModel
import ChatNode
import LSMTree
import ShardStore

extension SimulatedWorld {
    /// An answer says that a shard is down. Corruption may cause that even after the faults.
    func notePartial(_ what: String, from member: SimulatedMember, isHealed: Bool = false) {
        marks.reach(.partialAnswer)
        guard options.hasLearners || isHealed && !members.contains(where: \.isUnsound) else {
            return
        }
        trace.note("node \(member.number): \(account(of: member))")
        verdict.fail(.holders, "node \(member.number) calls \(what) partial, and no shard is down")
    }

    /// Each node must answer a client's resume and list from memory as a plain scan does.
    func checkLists(of user: UserID, since position: FeedPosition) {
        for member in serving {
            guard let node = member.node, node.store.tree.isQuiet else { continue }
            let owners = node.store.owners
            let view = ClusterRows(
                node.store.tree.snapshot(), remote: owners.remote, in: owners.map)
            let rows = ChatQueries(view, lists: node.lists, shards: owners.map)
            // The cache has only local shards, so the others count as down.
            var requests: [SourceRequest] = []
            repeat {
                for request in requests { try? view.remote?.take(nil, to: request) }
                if let problem = try? rows.feeds.cacheProblem(of: user, since: position) {
                    verdict.fail(.streams, "node \(member.number): \(problem)")
                }
                requests = view.remote?.takeRequests() ?? []
            } while !requests.isEmpty
            if rows.feeds.passesOverRows(of: user, since: position) {
                marks.reach(.resumedFromMemory)
            }
        }
    }
}
