import ClusterModel
import RaftCore
import Replication

/// A read that must show everything acknowledged before it was asked for, in some shards.
///
/// Each shard's leader confirms that it still leads and says how far it has committed; when this
/// node has applied that much, the rows here will do. So reads enter no log, and every node answers
/// them from its own rows.
struct ReadBarrier: Sendable {
    /// Shards whose rows are looked at, each once.
    var shards: [GroupID]
    /// Called once on the consensus lane: nil when the rows here will do.
    let done: @Sendable (ServiceError?) -> Void
}

/// Takes reads through their barriers: input in, actions out, and no I/O.
///
///     next ── ask the leader ──▶ asked ── its index ──▶ confirmed ── applied ──▶ done
///
/// A shard has one question under way at most. Reads that come meanwhile share the next, because
/// the answer to an earlier question says nothing about them.
///
/// Perform the ``actions`` after each input, in order.
struct PendingReads {
    enum Action {
        /// If the frame is lost for certain, answer with ``PendingReads/handleUnsent(_:)``.
        case ask(NodeNumber, request: UInt64, [GroupID])
        case answer(NodeNumber, request: UInt64, [PeerFrame.ReadAnswer])
        case finish(ReadBarrier, ServiceError?)
    }

    private struct Waiting {
        let barrier: ReadBarrier
        var shardsLeft: Int
    }

    private struct Shard {
        /// Reads to be asked for.
        var next: [UInt64] = []
        /// Reads of the question under way.
        var asked: [UInt64] = []
        /// The tick at which the question under way is put again.
        var deadline: UInt64 = 0
        /// The position to be granted, if the question went to the replica here.
        var position: UInt64?
        /// Reads that wait for rows to be applied, by ascending index.
        var confirmed: [(index: LogIndex, reads: [UInt64])] = []
        /// The last question failed, so the next waits for a tick.
        var mustPause: Bool = false

        /// Reads may be answered once rows hold everything up to `index`. What a leader confirms
        /// later is not less.
        mutating func confirm(_ index: LogIndex, _ reads: [UInt64]) {
            let last = confirmed.count - 1
            if last >= 0, confirmed[last].index >= index {
                confirmed[last].reads += reads
            } else {
                confirmed.append((index, reads))
            }
        }

        mutating func takeConfirmed(through index: LogIndex) -> [UInt64] {
            let count = confirmed.prefix { $0.index <= index }.count
            if count == 0 { return [] }
            defer { confirmed.removeFirst(count) }
            return confirmed[..<count].flatMap(\.reads)
        }

        mutating func keepReads(where isKept: (UInt64) -> Bool) {
            next.removeAll { !isKept($0) }
            for place in confirmed.indices { confirmed[place].reads.removeAll { !isKept($0) } }
            confirmed.removeAll { $0.reads.isEmpty }
        }
    }

    /// Another node's question about a shard led here.
    private struct Question {
        let node: NodeNumber
        let request: UInt64
        let shard: GroupID
        let position: UInt64
    }

    /// The caller takes them by swapping in an empty list, so both lists keep their room.
    var actions: [Action] = []
    private var waiting: [UInt64: Waiting] = [:]
    /// In the order in which they give up.
    private var deadlines: [(tick: UInt64, read: UInt64)] = []
    private var shards: SortedMap<GroupID, Shard> = SortedMap()
    /// Shards with reads to be asked for.
    private var due: [GroupID] = []
    private var questions: [Question] = []
    /// The shards of each question to another node that it has not answered yet.
    private var requests: SortedMap<UInt64, [GroupID]> = SortedMap()
    private var lastRead: UInt64 = 0
    private var lastRequest: UInt64 = 0
    private var tickCount: UInt64 = 0

    /// True if no read of this node waits.
    var isEmpty: Bool { waiting.isEmpty }

    // MARK: This node's reads

    mutating func open(_ barrier: ReadBarrier) {
        guard waiting.count < StoreLimits.readsMax else {
            return actions.append(.finish(barrier, .overloaded))
        }
        if barrier.shards.isEmpty { return actions.append(.finish(barrier, nil)) }
        lastRead += 1
        waiting[lastRead] = Waiting(barrier: barrier, shardsLeft: barrier.shards.count)
        deadlines.append((tickCount + StoreLimits.readTicks, lastRead))
        for shard in barrier.shards {
            let place = shards.place(of: shard, default: Shard())
            if shards[at: place].next.isEmpty { due.append(shard) }
            shards[at: place].next.append(lastRead)
        }
    }

    /// Puts the questions that are due, with one frame for all shards that a node leads.
    ///
    /// - Parameter request: asks the replica here for a position; nil if it refuses.
    mutating func ask(leader: (GroupID) -> ShardLeader, request: (GroupID) -> UInt64?) {
        if due.isEmpty { return }
        var byNode = SortedMap<NodeNumber, [GroupID]>()
        var later: [GroupID] = []
        for shard in due {
            guard let place = shards.place(of: shard), !shards[at: place].next.isEmpty else {
                continue
            }
            let isFree = shards[at: place].asked.isEmpty && !shards[at: place].mustPause
            let leader = isFree ? leader(shard) : .unreachable
            if case .node(let node) = leader {
                let row = byNode.place(of: node, default: [])
                byNode[at: row].append(shard)
            } else if leader != .unreachable, let position = request(shard) {
                shards[at: place].position = position
            } else {
                later.append(shard)
                continue
            }
            let reads = exchange(&shards[at: place].next, with: [])
            shards[at: place].asked = reads
            shards[at: place].deadline = tickCount + StoreLimits.askTicks
        }
        due = later
        for (node, asked) in zip(byNode.keys, byNode.values) {
            lastRequest += 1
            requests.set(asked, for: lastRequest)
            actions.append(.ask(node, request: lastRequest, asked))
        }
    }

    /// The frame of a question has not left this node.
    mutating func handleUnsent(_ request: UInt64) {
        for shard in requests.remove(request) ?? [] { askAgain(shard) }
    }

    /// Takes another node's answer, or a part of it.
    mutating func handleAnswers(
        _ answers: [PeerFrame.ReadAnswer], of request: UInt64, applied: (GroupID) -> LogIndex
    ) {
        guard let row = requests.place(of: request) else { return }
        for answer in answers {
            guard let place = requests[at: row].firstIndex(of: answer.shard) else { continue }
            requests[at: row].remove(at: place)
            if let index = answer.index {
                confirm(answer.shard, index, applied: applied(answer.shard))
            } else {
                askAgain(answer.shard)
            }
        }
        if requests[at: row].isEmpty { requests.remove(at: row) }
    }

    /// The rows of a shard now hold everything up to `index`.
    mutating func handleApplied(_ shard: GroupID, through index: LogIndex) {
        guard let place = shards.place(of: shard) else { return }
        for read in shards[at: place].takeConfirmed(through: index) { finishShard(of: read) }
    }

    /// Ends the wait of all reads for a shard that has become remote.
    mutating func passOver(_ shard: GroupID) {
        askAgain(shard)
        guard let state = shards.remove(shard) else { return }
        for read in state.next + state.confirmed.flatMap(\.reads) { finishShard(of: read) }
    }

    /// Puts questions without an answer again, and ends reads that have waited too long.
    mutating func tick() {
        tickCount += 1
        for (place, shard) in shards.keys.enumerated() {
            shards[at: place].mustPause = false
            if shards[at: place].deadline <= tickCount { askAgain(shard) }
        }
        for request in requests.keys where requests[request] == [] { requests.remove(request) }
        let count = deadlines.prefix { $0.tick <= tickCount }.count
        let confirmed = Set(count == 0 ? [] : shards.values.flatMap(\.confirmed).flatMap(\.reads))
        for (_, read) in deadlines[..<count] {
            finish(read, confirmed.contains(read) ? .behind : .noQuorum)
        }
        deadlines.removeFirst(count)
        // Reads that have ended must not pile up in shards that nobody answers for.
        for place in 0..<shards.count {
            shards[at: place].keepReads { [waiting] in waiting[$0] != nil }
        }
    }

    /// A node is gone: its questions end, and what was asked of it is asked again.
    mutating func handleDisconnect(of node: NodeNumber, leader: (GroupID) -> ShardLeader) {
        questions.removeAll { $0.node == node }
        for (place, shard) in shards.keys.enumerated() where shards[at: place].position == nil {
            if case .node(let other) = leader(shard), other != node { continue }
            askAgain(shard)
        }
    }

    /// Ends all reads, because the node stops.
    mutating func abandon() {
        for read in waiting.keys.sorted() { finish(read, .stopping) }
        (deadlines, due, questions) = ([], [], [])
        (shards, requests) = (SortedMap(), SortedMap())
    }

    /// Puts a shard's question again, with the next tick.
    private mutating func askAgain(_ shard: GroupID) {
        guard let place = shards.place(of: shard), !shards[at: place].asked.isEmpty else { return }
        // An answer to the question that failed says nothing about reads opened since: it must not
        // be taken for one to the next question.
        for row in 0..<requests.count { requests[at: row].removeAll { $0 == shard } }
        if shards[at: place].next.isEmpty { due.append(shard) }
        let reads = exchange(&shards[at: place].asked, with: [])
        shards[at: place].next.insert(contentsOf: reads, at: 0)
        shards[at: place].position = nil
        shards[at: place].mustPause = true
    }

    private mutating func confirm(_ shard: GroupID, _ index: LogIndex, applied: LogIndex) {
        guard let place = shards.place(of: shard), !shards[at: place].asked.isEmpty else { return }
        let reads = exchange(&shards[at: place].asked, with: [])
        shards[at: place].position = nil
        guard index <= applied else { return shards[at: place].confirm(index, reads) }
        for read in reads { finishShard(of: read) }
    }

    /// One more shard of a read is done.
    private mutating func finishShard(of read: UInt64) {
        guard let place = waiting.index(forKey: read) else { return }
        waiting.values[place].shardsLeft -= 1
        if waiting.values[place].shardsLeft == 0 { finish(read, nil) }
    }

    private mutating func finish(_ read: UInt64, _ error: ServiceError?) {
        guard let barrier = waiting.removeValue(forKey: read)?.barrier else { return }
        actions.append(.finish(barrier, error))
    }

    // MARK: Shards that are led here

    /// Takes another node's question.
    ///
    /// - Parameter position: asks the replica here for a position; nil if it refuses.
    mutating func handleAsk(
        _ request: UInt64, _ asked: [GroupID], from node: NodeNumber,
        position: (GroupID) -> UInt64?
    ) {
        var refused: [PeerFrame.ReadAnswer] = []
        for shard in asked {
            if questions.count < StoreLimits.readsMax, let position = position(shard) {
                questions.append(
                    Question(node: node, request: request, shard: shard, position: position))
            } else {
                refused.append(PeerFrame.ReadAnswer(shard: shard, index: nil))
            }
        }
        if !refused.isEmpty { actions.append(.answer(node, request: request, refused)) }
    }

    /// The replica here has confirmed the questions up to a position with an index, or with nil has
    /// lost them.
    mutating func settle(
        _ shard: GroupID, through position: UInt64, index: LogIndex?, applied: LogIndex
    ) {
        if let own = shards.place(of: shard).flatMap({ shards[at: $0].position }), own <= position {
            if let index { confirm(shard, index, applied: applied) } else { askAgain(shard) }
        }
        let isSettled = { (item: Question) in item.shard == shard && item.position <= position }
        for item in questions where isSettled(item) {
            let answer = PeerFrame.ReadAnswer(shard: shard, index: index)
            actions.append(.answer(item.node, request: item.request, [answer]))
        }
        questions.removeAll(where: isSettled)
    }
}
