package import ClusterModel
package import LSMTree
package import RaftCore

/// The rules of the service that a store keeps: what a command does to the rows, what whoever gave
/// it in is answered, and who else hears of it. All of it runs on the apply lane, in the order of
/// the log, so replicas come to the same rows.
package protocol StateMachine: AnyObject {
    /// Applies the commands of one decided entry, in this order: writes the rows, once
    /// (``DecidedBatch/write(_:timeMs:isErasing:)``); notes what is looked up from elsewhere;
    /// answers; tells others. So whoever hears of something finds it.
    ///
    /// - Throws: what makes the store stop. A refused command is an answer, no error.
    func apply(_ entry: DecidedBatch) throws

    /// The same for a short entry, perhaps on an event loop. So neither this nor the ``endTurn()``
    /// behind it may wait for the disk or take long. False if they would: then nothing has
    /// happened, and the entry goes to ``apply(_:)``, on a thread that may wait.
    func applyBriefly(_ entry: DecidedBatch) -> Bool

    /// Gets the entries that go to the log, on the consensus lane, and must return at once. They
    /// may never be decided.
    var prefetch: (@Sendable ([RaftCore.Entry]) -> Void)? { get }

    /// An entry without commands went by. An event loop may call this.
    func skip(_ shard: ShardID, _ index: LogIndex)

    /// A shard's rows came from another node, and are as of `index`: what was remembered of the old
    /// ones is worth nothing.
    func didReplace(_ shard: ShardID, _ index: LogIndex)

    /// This node has given a shard up, or has heard that a shard which it lacks was split.
    func didVacate(_ shard: ShardID, hadRows: Bool)

    /// A cut holds everything applied so far, and the log behind it goes: what is kept beside the
    /// rows must not need it any more.
    func didCut()

    /// Tables are being merged so that what was erased leaves the disk: what is kept beside the
    /// rows must let go of it, too.
    func didPurge()

    /// The lane has done what waited for it: what was gathered meanwhile goes out.
    func endTurn()
}

extension StateMachine {
    /// No entry is known to be brief.
    package func applyBriefly(_ entry: DecidedBatch) -> Bool { false }
    /// Nothing is read ahead.
    package var prefetch: (@Sendable ([RaftCore.Entry]) -> Void)? { nil }
    /// Nothing to do.
    package func skip(_ shard: ShardID, _ index: LogIndex) {}
    /// Nothing to do.
    package func didReplace(_ shard: ShardID, _ index: LogIndex) {}
    /// Nothing to do.
    package func didVacate(_ shard: ShardID, hadRows: Bool) {}
    /// Nothing to do.
    package func didCut() {}
    /// Nothing to do.
    package func didPurge() {}
    /// Nothing to do.
    package func endTurn() {}
}

/// The commands of one decided entry, on their way through the state machine.
package struct DecidedBatch {
    /// The shard.
    package let shard: ShardID
    /// The entry's place in the shard's log.
    package let index: LogIndex
    /// The commands, and when their leader took them.
    package let batch: CommandBatch
    let term: Term
    let payloadBytes: Int
    let waiters: [DecidedEntry.Waiters]
    unowned let loop: ApplyLoop

    /// Puts the entry's rows into the tables, visible at once.
    ///
    /// - Parameters:
    ///   - timeMs: what the shard's time is now: rows that expire by it may go.
    ///   - isErasing: something is erased that older entries and tables hold in clear.
    package func write(_ rows: WriteBatch, timeMs: Milliseconds = 0, isErasing: Bool = false) {
        loop.write(rows, of: self, timeMs: timeMs, isErasing: isErasing)
    }

    /// Tells the store all splits of this shard, as of the rows that `write` writes. The store
    /// makes a cut, which starts a new child, or else keeps the cut that will do so short.
    package func split(_ splits: [Split], writing write: () -> Void) {
        loop.split(shard, by: splits, write: write)
    }

    /// Gives `tell` the waiter of each command that was submitted on this node, with the command's
    /// place in the batch. If `tell` returns false because the command's slot has moved to another
    /// shard, the command is routed again.
    package func answer(_ tell: (any CommandWaiter, _ place: Int) -> Bool) {
        var strays: [Proposal] = []
        for waiters in waiters {
            for (place, proposal) in zip(waiters.offset..., waiters.proposals) {
                if place >= batch.commands.count {
                    proposal.waiter.fail(.unknownOutcome)
                } else if !tell(proposal.waiter, place) {
                    if proposal.slot == nil {
                        proposal.waiter.fail(.slotMoved)
                    } else {
                        strays.append(proposal)
                    }
                }
            }
        }
        if !strays.isEmpty { loop.outlets.strays(strays) }
    }
}
