import ChatMedia
import ClusterControl
import Foundation
import MagpieServer
import WireProtocol

/// Tells how far a node that has joined is, until it has the cluster's data and its vote.
struct JoinProgress: Sendable {
    private enum Stage {
        case underWay(String)
        case done(String)
    }

    let directory: String
    /// Nil if the node runs in this process.
    let service: InstalledService?

    /// Returns when the node is through; throws if its service ends.
    func follow() async throws {
        let path = URL(fileURLWithPath: directory).resolvingSymlinksInPath().path
        var (shown, access): (String?, OperatorAccess?)
        for round in 0... {
            try await ContinuousClock().sleep(for: .milliseconds(round < 10 ? 500 : 2_000))
            if access?.token == nil,
                let server = RunningServer.all().first(where: { $0.directory == path })
            {
                access = await OperatorAccess(to: server)
            }
            var stage: Stage?
            if let access { stage = try? await self.stage(asking: access) }
            if let service, stage == nil, round > 10, service.isFailed {
                throw CommandFailure(
                    "the server ends: \(service.lastWords); more: \(service.logCommand)")
            }
            switch stage ?? .underWay(service?.complaint ?? service?.status ?? "the node starts") {
            case .done(let sentence): return FileHandle.standardOutput.show(sentence + "\n")
            case .underWay(let line):
                if line != shown { say(line.escaped) }
                shown = line
            }
        }
    }

    private func stage(asking access: OperatorAccess) async throws -> Stage? {
        let status = try await access.status()
        let (shards, media) = (status.shards, status.media)
        guard let own = status.nodes.first(where: { $0.node == status.clusterNode }),
            !shards.isEmpty
        else { return nil }
        guard own.ready else {
            let held = shards.count { $0.role == "remote" || $0.applied.value > 0 }
            let absent = status.nodes.filter { !$0.connected }
            return .underWay(
                "copies messages: \(held) of \(shards.count) shards, \(sized(tableBytes))"
                    + absent.map {
                        "; " + ($0.refusal ?? "node \($0.node) at \($0.peer) does not answer")
                    }.joined())
        }
        guard media.isFilled else {
            return .underWay(
                "copies files: \(counted(media.files, "file")) here, \(media.missingFiles) to go "
                    + "(\(sized(media.missingBytes)))")
        }
        let plan = try await access.ask(ClusterCalls.plan(nil))
        let away = status.nodes.first { !$0.connected && plan.voters.contains($0.node) }
        return vote(of: own, shards, plan, away: away?.node)
    }

    private func vote(
        of own: NodeStatus, _ shards: [ShardStatus], _ plan: ClusterPlan, away: UInt16?
    ) -> Stage {
        let joined = "Node \(own.node) has joined, and serves clients at \(own.url)."
        if own.joining == true {
            let step = plan.steps.first {
                $0.action == ClusterPlan.Step.action(ofJoining: own.node)
            }
            return step?.reason == ClusterPlan.Step.awaitsAnotherNode
                ? .done(
                    "\(joined) It has all data, and votes as soon as one more node has joined. "
                        + "Until then the cluster does not survive the loss of a voter.")
                : .underWay("waits for its vote" + (step.map { "; \($0.reason)" } ?? ""))
        }
        guard plan.files.isEmpty else {
            return .done("\(joined) 'magpie admin plan' shows how its share of the data moves.")
        }
        guard plan.voters.contains(own.node) else {
            return .done("\(joined) It has all data, and the cluster needs no further vote.")
        }
        // A node that replaces another finds its number among the voters while it still learns.
        let votes = shards.allSatisfy {
            $0.voters.contains(own.node) && $0.role != "learner" && $0.changingVoters == nil
                && $0.voters.count >= min(3, plan.voters.count)
        }
        let reason = away.map { "; node \($0) is away: start, replace or remove that first" }
        guard votes else { return .underWay("waits for its vote" + (reason ?? "")) }
        let voters = (shards.first?.voters ?? []).sorted().map { "\($0)" }.joined(separator: ", ")
        return .done("\(joined) It has all data. The nodes \(voters) vote.")
    }

    private var tableBytes: UInt64 {
        let files = FileManager.default.enumerator(
            at: URL(fileURLWithPath: directory + "/tree"), includingPropertiesForKeys: nil)
        return (files?.allObjects ?? []).reduce(0) { sum, file in
            sum
                + UInt64(
                    (try? (file as? URL)?.resourceValues(forKeys: [.fileSizeKey]).fileSize) ?? 0)
        }
    }
}
