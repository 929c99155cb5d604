import ChatEngine
package import ChatModel
import ShardStore

/// Runs a query until it has all its rows. On a node that has all shards, that is once.
///
///     run ── lacks rows ──▶ sources ──▶ run again ── … ──▶ answer
///      ▲                       │ a shard has moved, or was split
///      └── new snapshots ◀─────┘
package struct QueryRun<Value>: Sendable {
    /// Queues a job on the query's lane; false if too many wait.
    package typealias Lane = @Sendable (@escaping @Sendable () -> Void) -> Bool

    private static var pause: Duration { .milliseconds(50) }

    let shards: Shards
    let asker: Asker
    let lane: Lane
    let answer: Answer<Value>
    let query: @Sendable (Read) throws -> Value
    /// When it first had to begin again.
    var restartedMs: Milliseconds?
    /// False if the query must stay with the snapshots that it was given.
    let mayRestart: Bool

    package init(
        shards: Shards, asker: Asker, lane: @escaping Lane, answer: @escaping Answer<Value>,
        query: @escaping @Sendable (Read) throws -> Value, mayRestart: Bool = true
    ) {
        self.shards = shards
        self.asker = asker
        self.lane = lane
        self.answer = answer
        self.query = query
        self.mayRestart = mayRestart
    }

    /// Call it on the query's lane.
    package func step(_ begun: Read? = nil, taking replies: [Read.Reply] = []) {
        if mayRestart, replies.contains(where: { $0.result == .failure(.slotMoved) }) {
            return restart()
        }
        do {
            let read = try begun ?? Read(shards.reads)
            try read.take(replies)
            do { answer(.success(try query(read))) } catch RemoteError.pending {
                try fetch(for: read)
            }
        } catch {
            answer(.failure(shards.refusal(for: error)))
        }
    }

    private func fetch(for read: Read) throws {
        guard let remote = read.rows.remote, case let requests = remote.takeRequests(),
            !requests.isEmpty
        else { throw ServiceError.notHeld }
        guard asker == .node || remote.byteCount <= SourceLimits.readBytesMax else {
            throw ServiceError(
                .tooLarge, "the answer needs too many rows of other nodes: ask for less")
        }
        let user: UserID? = if case .user(let user) = asker { user } else { nil }
        let isAsked = read.fetch(requests, for: user, nowMs: shards.monotonicMs) { replies in
            enqueue { step(read, taking: replies) }
        }
        if !isAsked { throw ServiceError.overloaded }
    }

    private func restart() {
        var next = self
        let (nowMs, sinceMs) = (shards.monotonicMs, restartedMs ?? shards.monotonicMs)
        guard nowMs < sinceMs + SourceLimits.callMsMax, !shards.isStopping else {
            return answer(.failure(.shardIsDown))
        }
        next.restartedMs = sinceMs
        shards.later(after: Self.pause) { [next] in next.enqueue { next.step() } }
    }

    func enqueue(_ job: @escaping @Sendable () -> Void) {
        if !lane(job) { shards.refuse(answer, .overloaded) }
    }
}
