import ClusterModel
import Replication
import TestSupport
import Testing

@testable import ShardStore

/// ``PendingReads`` alone. All shards have the same leader, and `r2` is request 2.
struct ReadScriptTests {
    private struct Runner {
        var reads = PendingReads()
        var leader = ShardLeader.node(2)
        var position: UInt64 = 0
        let ended = Recorded<String>()

        mutating func perform(_ words: [String]) -> [String] {
            let numbers = words.compactMap { UInt64($0) }
            let shards = numbers.map { GroupID($0) }
            let (leader, ended) = (leader, ended)
            switch words[0] {
            case "leader": self.leader = words[1] == "here" ? .here : .node(NodeNumber(numbers[0]))
            case "read":
                reads.open(
                    ReadBarrier(shards: shards) { error in
                        let names =
                            [(nil, "done"), (.behind, "behind"), (.noQuorum, "no quorum")]
                            as [(ServiceError?, String)]
                        ended.add("\(words[1]) \(names.first { $0.0 == error }?.1 ?? "stopped")")
                    })
            case "ask":
                position += 1
                reads.ask(leader: { _ in leader }, request: { [position] _ in position })
            case "answer":
                let answer = PeerFrame.ReadAnswer(
                    shard: shards[1], index: numbers.dropFirst(2).first)
                reads.handleAnswers([answer], of: numbers[0]) { _ in 5 }
            case "question":
                reads.handleAsk(numbers[0], [shards[1]], from: 3) { [position] _ in
                    leader == .here ? position : nil
                }
            case "grant": reads.settle(1, through: numbers[0], index: numbers[1], applied: 5)
            case "lose": reads.settle(1, through: numbers[0], index: nil, applied: 5)
            case "applied": reads.handleApplied(shards[0], through: numbers[1])
            case "unsent": reads.handleUnsent(numbers[0])
            case "remote": reads.passOver(shards[0])
            case "ticks": for _ in 0..<numbers[0] { reads.tick() }
            case "disconnect": reads.handleDisconnect(of: NodeNumber(numbers[0])) { _ in leader }
            case "stop": reads.abandon()
            default: return ["unknown input"]
            }
            defer { reads.actions = [] }
            return reads.actions.map(describe)
        }

        private func describe(_ action: PendingReads.Action) -> String {
            switch action {
            case .ask(let node, let request, let shards): return "r\(request) to \(node) \(shards)"
            case .answer(_, let request, let answers):
                return "r\(request) is \(answers[0].index.map { "\($0)" } ?? "lost")"
            case .finish(let barrier, let error):
                barrier.done(error)
                return ended.take().joined()
            }
        }
    }

    /// All shards are applied up to 5 at first.
    private func check(_ script: String) {
        var runner = Runner()
        checkScript(script) { runner.perform($0) }
    }

    @Test("Reads share a question, and those that come later wait for the next")
    func sharing() {
        check(
            """
            read a 1 2
            read b 1
            ask -> r1 to 2 [1, 2]
            read c 1
            ask
            answer 1 shard 1 index 5 -> b done
            ask -> r2 to 2 [1]
            answer 1 shard 2 index 7
            applied 2 through 6
            applied 2 through 7 -> a done
            answer 2 shard 1 index 5 -> c done
            """)
    }

    @Test("A late answer to a question that was put again confirms nothing")
    func lateAnswer() {
        check(
            """
            read a 1
            ask -> r1 to 2 [1]
            ticks 21
            read b 1
            ask -> r2 to 2 [1]
            answer 1 shard 1 index 5
            answer 2 shard 1 index 5 -> a done; b done
            """)
    }

    @Test("A question that fails is put again with the next tick")
    func failures() {
        check(
            """
            read a 1
            ask -> r1 to 2 [1]
            answer 1 shard 1
            ask
            ticks 1
            ask -> r2 to 2 [1]
            unsent 2
            ticks 1
            ask -> r3 to 2 [1]
            disconnect 3
            ticks 1
            ask
            disconnect 2
            leader 3
            ticks 1
            ask -> r4 to 3 [1]
            """)
    }

    @Test("A leader confirms its own reads and those of others by position")
    func leading() {
        check(
            """
            question 8 shard 1 -> r8 is lost
            leader here
            read a 1
            ask
            question 9 shard 1
            grant 0 index 5
            grant 1 index 5 -> a done; r9 is 5
            read b 1
            ask
            question 10 shard 1
            lose 2 -> r10 is lost
            leader 2
            ticks 1
            ask -> r1 to 2 [1]
            """)
    }

    @Test("A read that cannot end says why")
    func ends() {
        check(
            """
            read a 1
            read b 2
            read c 3
            ask -> r1 to 2 [1, 2, 3]
            answer 1 shard 1 index 9
            remote 3 -> c done
            ticks 99
            ticks 1 -> a behind; b no quorum
            ask
            read d 1
            stop -> d stopped
            """)
    }
}
