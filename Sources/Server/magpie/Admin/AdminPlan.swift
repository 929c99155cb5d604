import ArgumentParser
import ChatModel
import ClusterControl
import MagpieServer
import WireProtocol

extension Admin {
    /// `magpie admin plan` shows what the planner does and why.
    struct Plan: AsyncParsableCommand {
        enum Action: String, CaseIterable, ExpressibleByArgument { case pause, resume }

        static let configuration = CommandConfiguration(
            commandName: "plan",
            abstract: "Show the planned voters and leaders, what they survive, and the steps left.",
            discussion: """
                While the plan is paused, no leader moves because of load, no balancing move \
                begins, and no shard splits automatically. Elections, the replacement of a lost \
                node and your own changes continue.

                Examples:
                  magpie admin plan
                  magpie admin plan --without-node 2
                  magpie admin plan pause
                """)
        @OptionGroup var target: Target
        @Argument(help: "Pause or resume balancing and splitting.")
        var action: Action?
        @Option(help: "Show the effect of removing this node, without changing anything.")
        var withoutNode: UInt16?

        func validate() throws {
            guard let action, withoutNode != nil else { return }
            throw ValidationError("--without-node does not go with \(action)")
        }

        func run() async throws {
            guard let action else {
                return try await target.show(ClusterCalls.plan(withoutNode))
            }
            var change = PlacementChange()
            change.isPaused = action == .pause
            try await target.change(
                ClusterCalls.setPlacement(change),
                saying: "balancing and automatic splits are \(action)d")
        }
    }
}

extension ClusterPlan: ShownAnswer {
    var lines: [String] {
        let region = policy.leaderRegion.isEmpty ? "any region" : policy.leaderRegion
        let roundTrip = policy.roundTripMs > 0 ? ", round trip \(policy.roundTripMs) ms" : ""
        let balancing =
            "gain \(policy.gainPercent) %, sustain \(policy.sustainMs / 1_000) s, "
            + "cooldown \(policy.cooldownMs / 1_000) s, warmup \(policy.warmupMs / 1_000) s"
        let losses = survives.map {
            $0 == "node" && voters.count == 5 && !policy.spreadsFiles ? "two nodes" : "one \($0)"
        }
        let summary = [
            "placement  survive \(policy.survive), leaders in \(region)\(roundTrip)",
            "balancing  " + (policy.isPaused ? "paused" : balancing),
            "shards     " + shardPolicy,
            "messages   " + rowPolicy,
            "files      " + filePolicy,
            "survives   "
                + (losses.isEmpty ? "no loss" : "the loss of " + losses.joined(separator: " or "))
                + (steps.isEmpty ? "" : ", after the steps below"),
        ]
        let parts = [
            summary,
            [(files.isEmpty ? "voter" : "node ") + "  should lead shards"]
                + Set(voters + files.flatMap(\.nodes)).sorted().map(line),
            fileLines, risks,
            steps.isEmpty ? ["Nothing is left to do."] : ["Still to happen:"] + stepLines,
        ]
        return Array(parts.filter { !$0.isEmpty }.joined(separator: [""]))
    }

    private var shardPolicy: String {
        "split above \(policy.shardBytes / 1_000_000) MB of rows"
            + (policy.spreadsFiles
                ? ", and to spread files" : voters.count > 1 ? "" : ", but only in a cluster")
    }

    private var rowPolicy: String {
        policy.hasLearners
            ? "on all nodes (learners on)"
            : "on three nodes (learners off); a node counts as busy from \(policy.busyPercent) %"
    }

    private var filePolicy: String {
        let rate =
            policy.moveBytesPerSecond > 0
            ? ", moved at \(policy.moveBytesPerSecond / 1_000_000) MB/s" : ""
        guard policy.spreadsFiles else { return "on all nodes" + rate }
        return
            "on three nodes\(rate); an absent node "
            + "is replaced after \(policy.replaceAfterMs / 1_000) s"
    }

    private var fileLines: [String] {
        if files.isEmpty { return [] }
        return ["shard  files       on nodes"]
            + files.sorted { $0.shard < $1.shard }.map {
                column("\($0.shard)", 7) + column(megabytes($0.bytes), 12)
                    + $0.nodes.map(\.description).joined(separator: ", ")
            }
    }

    private func line(of voter: UInt16) -> String {
        let led = leaders.indices.filter { leaders[$0] == voter }.map {
            pinned.contains($0) ? "\($0) (pinned)" : "\($0)"
        }
        return column("\(voter)", 7) + (led.isEmpty ? "-" : led.joined(separator: ", "))
    }

    private var stepLines: [String] {
        steps.enumerated().map { index, step in
            let done = step.percent.map { "; \($0) % done" } ?? ""
            let size = step.bytes >= 1_000_000 ? "; \(megabytes(step.bytes)) to copy" : ""
            let time = step.seconds > 0 ? "; at least \(step.seconds) s" : ""
            return "\(index + 1). \(step.action): \(step.reason)\(done)\(size)\(time)"
        }
    }
}
