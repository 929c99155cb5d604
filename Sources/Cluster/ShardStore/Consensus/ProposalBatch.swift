import ClusterModel

/// Commands of this node for one shard, which travel and wait together.
struct ProposalBatch {
    let proposals: [Proposal]
    /// The tick at which they stop waiting for a leader.
    let deadline: UInt64
    /// The place of the first among this node's commands. A batch that is sent again keeps it.
    let age: UInt64

    var bytes: Int { proposals.reduce(0) { $0 + $1.command.count } }

    var commands: CommandList {
        // A length takes at most three bytes.
        var commands = CommandList(capacity: bytes + 3 * proposals.count)
        for proposal in proposals { commands.append(proposal.command) }
        return commands
    }

    /// Calls `body` with the batch in pieces of which each fits into a log entry.
    func forEachPart(_ body: (ProposalBatch) -> Void) {
        var first = 0
        while first < proposals.count {
            let next = proposals.endOfEntry(from: first) { $0.command.count }
            if next - first == proposals.count { return body(self) }
            body(
                ProposalBatch(
                    proposals: Array(proposals[first..<next]), deadline: deadline,
                    age: age + UInt64(first)))
            first = next
        }
    }

    func fail(_ error: ServiceError) {
        for proposal in proposals { proposal.waiter.fail(error) }
    }
}
