import ChatEngine
import ChatModel
import ChatNode
import LSMTree
import ShardStore

extension SimulatedWorld {
    /// Each node must answer a client's resume and list from memory as a plain scan does.
    func checkLists(of user: UserID, since position: FeedPosition) {
        for member in serving {
            guard let node = member.node, node.store.tree.isQuiet else { continue }
            let rows = ChatQueries(
                node.store.tree.snapshot(), lists: node.lists,
                shards: node.store.owners.map)
            if let problem = try? rows.cacheProblem(of: user, since: position) {
                verdict.fail(.streams, "node \(member.number): \(problem)")
            }
            if rows.passesOverRows(of: user, since: position) { marks.reach(.resumedFromMemory) }
        }
    }
}
