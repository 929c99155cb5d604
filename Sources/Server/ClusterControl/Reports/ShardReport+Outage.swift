import ChatModel
package import ShardStore

extension ShardReport {
    /// What operators are told of a shard that is down, with the remedy.
    package var outage: String {
        func list(_ nodes: [UInt16]) -> String { nodes.map(\.description).joined(separator: ", ") }
        let loss = shard == ShardMap.meta ? "nothing can" : "its conversations cannot"
        let fact = "Shard \(shard) is down, so \(loss) be read or written. "
        guard lostVotes.isEmpty else {
            return fact + "Its votes on the nodes \(list(lostVotes)) are lost with their data. Put "
                + "their former disks back, or see 'magpie recover --help'."
        }
        let majority = ["one", "two", "three"].dropFirst(voters.count / 2).first ?? "most"
        return fact + "It needs \(majority) of the nodes \(list(voters))."
    }
}
