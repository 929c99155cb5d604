import ClusterModel
import Replication
import Testing

@testable import ShardStore

/// ``Forwarding`` alone, for one shard. `r2 w1` is request 2 of window 1.
struct ForwardingScriptTests {
    private struct Runner {
        var forwarding = Forwarding()
        var leader = ShardLeader.unreachable
        var handedOut: UInt64 = 0

        mutating func perform(_ words: [String]) -> [String] {
            let numbers = words.compactMap { UInt64($0) }
            let node = NodeNumber(numbers.first ?? 0)
            switch words[0] {
            case "leader": leader = words[1] == "here" ? .here : .node(node)
            case "retry": forwarding.retry(1, at: leader)
            case "send":
                let proposal = Proposal(shard: 1, command: Array(words[1].utf8), waiter: Waiter())
                let batch = forwarding.batch([proposal])
                forwarding.forward(batch, of: 1, to: leader)
            case "accepted":
                let outcome = PeerFrame.ForwardOutcome.accepted(
                    index: numbers[1], term: 1, offset: 0)
                forwarding.handleOutcome(outcome, of: numbers[0]) { [handedOut] _ in handedOut }
            case "refused": forwarding.handleOutcome(.notLeader, of: numbers[0]) { _ in 0 }
            case "overloaded": forwarding.handleOutcome(.overloaded, of: numbers[0]) { _ in 0 }
            case "unsent": forwarding.handleUnsent(numbers[0])
            case "applied": handedOut = numbers[0]
            case "ticks": for _ in 0..<numbers[0] { forwarding.tick { [leader] _ in leader } }
            case "connect": forwarding.handleConnect(of: node)
            case "disconnect": forwarding.handleDisconnect(of: node)
            case "stop": forwarding.abandon()
            case "receive":
                let batch = PeerFrame.ForwardedBatch(
                    request: numbers[0], window: numbers[1], shard: 1, epoch: numbers[2],
                    commands: [])
                let origin = forwarding.admit(batch, from: 2, hasShard: true, epoch: 5) { _ in true
                }
                if origin != nil { return ["admitted"] }
            default: return ["unknown input"]
            }
            defer { forwarding.actions = [] }
            return forwarding.actions.map(Self.describe)
        }

        private static func describe(_ action: Forwarding.Action) -> String {
            func text(_ batch: ProposalBatch) -> String {
                batch.proposals.map { String(decoding: $0.command, as: UTF8.self) }.joined()
            }
            return switch action {
            case .forward(let sent):
                "\(text(sent.batch)) to \(sent.node) r\(sent.request) w\(sent.window)"
            case .propose(let batches, _): "propose \(batches.map(text).joined())"
            case .wait(let batch, _, let index, _, _): "\(text(batch)) waits for \(index)"
            case .fail(let batch, .unknownOutcome): "\(text(batch)) unknown"
            case .fail(let batch, let error): "\(text(batch)) \(error.code)"
            case .reply(let outcome, let origin): "r\(origin.request) \(outcome)"
            }
        }
    }

    private func check(_ script: String) {
        var runner = Runner()
        checkScript(script) { runner.perform($0) }
    }

    @Test("Each answer ends its batch, and a window ends with its last answer")
    func answers() {
        check(
            """
            leader 2
            send a -> a to 2 r1 w1
            send b -> b to 2 r2 w1
            accepted 1 at 7 -> a waits for 7
            accepted 1 at 7
            overloaded 2 -> b unavailable
            send c -> c to 2 r3 w3
            applied 8
            accepted 3 at 8 -> c unknown
            """)
    }

    @Test("Refused batches go again in their order, once the whole window is back")
    func order() {
        check(
            """
            leader 2
            send a -> a to 2 r1 w1
            send b -> b to 2 r2 w1
            leader 3
            send c
            refused 2
            retry
            refused 1
            retry -> a to 3 r3 w3; b to 3 r4 w3; c to 3 r5 w3
            """)
    }

    @Test("Nothing overtakes a batch that could not be sent")
    func unsent() {
        check(
            """
            leader 2
            send a -> a to 2 r1 w1
            unsent 1
            send b
            leader here
            ticks 1 -> propose ab
            """)
    }

    @Test("A silent former leader holds up later commands for six ticks")
    func stray() {
        check(
            """
            leader 2
            send a -> a to 2 r1 w1
            leader 3
            send b
            ticks 6
            ticks 1 -> a unknown; b to 3 r2 w2
            """)
    }

    @Test("A deadline, a lost node and a stop leave the outcome unknown")
    func ends() {
        check(
            """
            send a
            ticks 99
            ticks 1 -> a unknown
            leader 2
            send b -> b to 2 r1 w1
            ticks 100 -> b unknown
            send c -> c to 2 r2 w2
            disconnect 3
            disconnect 2 -> c unknown
            send d -> d to 2 r3 w3
            leader 3
            send e
            stop -> d unknown; e unknown
            """)
    }

    @Test("A batch under an older map is refused with its window, until the node connects anew")
    func admission() {
        check(
            """
            receive 1 window 1 epoch 4 -> r1 notLeader
            receive 2 window 1 epoch 5 -> r2 notLeader
            receive 3 window 3 epoch 5 -> admitted
            connect 2
            receive 1 window 1 epoch 5 -> admitted
            """)
    }
}
