import ClusterModel
import Platform
import RaftCore
import Replication

/// Commands become entries here, or go to the node that leads their shard.
extension ConsensusLoop {
    /// Commands of one shard that stay together in one entry.
    struct CommandGroup {
        /// Who is told what became of it.
        enum Source {
            case here(ProposalBatch)
            case node(Forwarding.Origin)
        }

        let commands: CommandList
        let source: Source

        init(_ batch: ProposalBatch) { (commands, source) = (batch.commands, .here(batch)) }

        init(_ commands: CommandList, from origin: Forwarding.Origin) {
            (self.commands, source) = (commands, .node(origin))
        }
    }

    /// Sends a shard's gathered commands on their way.
    func propose(_ commands: Gathered, to shard: GroupID) {
        turns.proposed += commands.own.count
        let (batch, leader) = (forwarding.batch(commands.own), leader(of: shard))
        if leader == .here, forwarding.isClear(shard) {
            batch.forEachPart { commandGroups.append(CommandGroup($0)) }
        } else {
            forwarding.forward(batch, of: shard, to: leader)
        }
        for commandGroup in commands.forwarded {
            if leader == .here {
                commandGroups.append(commandGroup)
            } else {
                // A command makes one hop.
                refuse(commandGroup, of: shard, .notLeader(leader: nil))
            }
        }
        appendCommandGroups(to: shard)
        performActions()
    }

    /// Appends batches that have waited for this node to lead.
    func propose(parked batches: [ProposalBatch], to shard: GroupID) {
        for batch in batches { batch.forEachPart { commandGroups.append(CommandGroup($0)) } }
        appendCommandGroups(to: shard)
    }

    func beat(_ shard: GroupID) {
        guard leader(of: shard) == .here, forwarding.isClear(shard) else { return }
        commandGroups.append(CommandGroup(forwarding.batch([])))
        appendCommandGroups(to: shard)
    }

    /// Has a batch wait for the entry that it is in.
    func wait(_ batch: ProposalBatch, of shard: GroupID, index: LogIndex, term: Term, offset: Int) {
        pending.add(
            DecidedEntry.Waiters(offset: offset, proposals: batch.proposals), of: shard,
            index: index, term: term, deadline: tickCount + StoreLimits.commandTicks)
    }

    /// Cuts ``commandGroups`` into entries, and empties it.
    private func appendCommandGroups(to shard: GroupID) {
        var first = 0
        while first < commandGroups.count {
            let next = commandGroups.endOfEntry(from: first) { $0.commands.byteCount }
            append(commandGroups[first..<next], to: shard)
            first = next
        }
        commandGroups.removeAll(keepingCapacity: true)
    }

    private func append(_ commandGroups: ArraySlice<CommandGroup>, to shard: GroupID) {
        var commands = commandGroups[commandGroups.startIndex].commands
        if commandGroups.count > 1 {
            commands = CommandList(capacity: commandGroups.reduce(0) { $0 + $1.commands.byteCount })
            for next in commandGroups { commands.append(contentsOf: next.commands) }
        }
        let (ms, level) = stamp ?? (clock.wallMilliseconds(), cluster.level)
        stamp = (ms, level)
        let payload = CommandBatch(stampMs: ms, level: level, commands: commands).encoded()
        switch replicator.propose(group: shard, payload: payload) {
        case .accepted(let index, let term):
            var offset = 0
            for commandGroup in commandGroups {
                switch commandGroup.source {
                case .here(let batch):
                    wait(batch, of: shard, index: index, term: term, offset: offset)
                case .node(let origin):
                    reply(.accepted(index: index, term: term, offset: offset), to: origin)
                    outgoing.noteWaiting(origin.node, for: shard, at: index)
                }
                offset += commandGroup.commands.count
            }
        case .rejected(let reason):
            for commandGroup in commandGroups { refuse(commandGroup, of: shard, reason) }
        }
    }

    private func refuse(_ commandGroup: CommandGroup, of shard: GroupID, _ reason: ProposeRejection)
    {
        let outcome: PeerFrame.ForwardOutcome =
            switch reason {
            case .unknownGroup, .notLeader, .transferring, .stopped: .notLeader
            case .tooLarge: .tooLarge
            case .overloaded: .overloaded
            }
        switch commandGroup.source {
        case .node(let origin): forwarding.refuse(origin, of: shard, outcome)
        case .here(let batch) where reason == .stopped: batch.fail(.stopping)
        case .here(let batch) where outcome == .notLeader: forwarding.park(batch, of: shard)
        case .here(let batch): batch.fail(outcome.error)
        }
    }
}
