package import ChatEngine
package import ChatModel
package import NodeCore
import Platform
import Replication

/// Takes stopped nodes back to their ``UpgradeCheckpoint``. Everything blocks.
///
/// Nodes take their checkpoints at different moments, and have promised each other things since.
/// So they can't go on as who they were: one, the *source*, begins a new cluster from its rows, and
/// the others keep only their files and are filled from it.
// One thread at a time uses it: a command opens it, asks the operator, and then goes on.
package final class Rollback: @unchecked Sendable {
    /// Where a node that is not the source keeps its former data directory until it is filled.
    package static let keptFolder = "before-rollback"

    /// What going back means for the source.
    package struct Loss: Sendable {
        /// When its checkpoint was taken.
        package let takenMs: Milliseconds
        /// Messages that were sent since; nil if no directory can tell.
        package var messageCount: UInt64?
        /// Messages of the checkpoint that were erased since, or whose files were.
        package var erasedCount = 0
        /// Accounts of the checkpoint that were deleted since.
        package var deletedCount = 0
        /// Why directories cannot tell what was erased or closed since.
        package var unreadable: [String] = []
    }

    /// The node whose checkpoint counts.
    package private(set) var source: UInt16 = 0
    /// Nil if the source is elsewhere, or rolled back already.
    package private(set) var loss: Loss?
    private var nodes: [RollbackNode] = []
    private var lines: [Hindsight.Knowledge] = []
    /// The highest that clients have seen.
    private var epoch: UInt64 = 0

    /// Takes the directories, and checks them and `source` against each other. Their data stays as
    /// it is. `progress` is told the bytes of each table that was checked.
    package init(
        _ directories: [String], source: UInt16?, seams: NodeSeams, progress: (UInt64) -> Void
    ) throws {
        do {
            for path in directories { nodes.append(try RollbackNode(path, seams: seams)) }
            try requireOneCluster()
            self.source = try choose(source)
            try waiting.forEach(requireLastRelease)
            if let giver { try compare(giver, seams, progress) }
        } catch {
            close()
            throw error
        }
    }

    /// The directories that give up their rows.
    package var emptied: [String] { waiting.filter { $0.number != source }.map(\.directory) }

    /// The directories in which an earlier run was killed.
    package var interrupted: [String] { nodes.filter { $0.stage == .interrupted }.map(\.directory) }

    /// Whether the source is among the directories.
    package var hasSource: Bool { nodes.contains { $0.number == source } }

    private var waiting: [RollbackNode] { nodes.filter { $0.stage == .waiting } }
    private var giver: RollbackNode? { waiting.first { $0.number == source } }

    /// Gives the directories back.
    package func close() {
        lines = []
        while let node = nodes.popLast() { node.close() }
    }

    /// Goes back. What was erased or closed since stays so, as far as any copy can tell.
    package func run(isErasing: Bool = true) throws -> Closures.Report {
        var report = Closures.Report()
        if let giver {
            let image = try giver.earlier.get()
            var (formation, wishes) = (image.formation, Closures.Wishes())
            wishes.isErasing = isErasing
            try exchange(&lines, with: []).enforce(in: image.seed.rows, wishes, &report)
            formation.epoch = max(formation.epoch, epoch)
            try image.seed.found(as: image.superblock, from: formation, isPurging: report.hasErased)
            try giver.becomeSource()
        }
        for node in nodes { try node.finish() }
        // The others give their rows up only when the source is through.
        for node in waiting where node.number != source { try node.empty() }
        return report
    }

    // MARK: Checking the arguments

    private func requireOneCluster() throws {
        for (place, node) in nodes.enumerated() {
            for other in nodes[..<place] {
                let keys = [node, other].compactMap { $0.superblock.formation?.key }
                guard node.number != other.number, Set(keys).count <= 1 else {
                    throw StartFailure(
                        "\(other.directory) and \(node.directory) are not two nodes of one "
                            + "cluster: check --data")
                }
            }
        }
    }

    /// Old rows are raised before they are changed, after which their own release refuses them.
    private func requireLastRelease(_ node: RollbackNode) throws {
        guard (try? node.earlier.get().seed.rows.isOld()) == true else { return }
        throw StartFailure(
            "the checkpoint in \(node.directory) is of a release before 0.5.0, to which rollback "
                + "cannot return. Nothing was changed: install that release, and go on from your "
                + "backup or copy from before the upgrade")
    }

    private func choose(_ wanted: NodeNumber?) throws -> NodeNumber {
        if let done = nodes.first(where: \.hasBecomeSource) {
            guard wanted ?? done.number == done.number else {
                throw StartFailure(
                    "node \(done.number) has gone back as the source already: give --source "
                        + "\(done.number)")
            }
            return done.number
        }
        guard let first = waiting.first else { return wanted ?? 0 }
        let members = try members(first)
        let source = wanted ?? members[0]
        guard members.contains(source) else {
            let known = members.map { "\($0)" }.joined(separator: ", ")
            throw StartFailure(
                "--source \(source) is no node of the checkpoint's cluster, which has "
                    + (members.count == 1 ? "only node \(known)" : "the nodes \(known)")
                    + "; nothing was changed")
        }
        let node = nodes.first { $0.number == source }
        guard wanted != nil || node != nil else {
            throw StartFailure(
                "node \(source) is not among these directories: say with --source which node "
                    + "gives its checkpoint to all, the same on every machine")
        }
        if let node, node.stage != .waiting {
            throw StartFailure(
                "node \(source) has given up its rows, so another node was chosen as the source: "
                    + "name that one. Its former data is in \(node.directory)/\(Self.keptFolder)")
        }
        return source
    }

    /// Never empty. A checkpoint that is damaged still has its superblock.
    private func members(_ node: RollbackNode) throws -> [NodeNumber] {
        let founders = node.superblock.formation?.founders.map(\.number) ?? []
        let known =
            (try? node.earlier.get().members()) ?? (try? node.present.get().members()) ?? founders
        return known.isEmpty ? [node.number] : known
    }

    // MARK: Comparing

    private func compare(_ giver: RollbackNode, _ seams: NodeSeams, _ progress: (UInt64) -> Void)
        throws
    {
        let earlier = try soundCheckpoint(of: giver, progress)
        let (rows, formation) = (earlier.seed.rows, earlier.formation)
        let line = Hindsight.Line(key: formation.key, epoch: formation.epoch)
        var hindsight = Hindsight(on: rows, of: line, seams: seams)
        for node in waiting {
            do {
                if try !hindsight.add(directory: node.directory) {
                    throw StartFailure("it was still being filled")
                }
            } catch {
                hindsight.add(unreadable: "\(node.directory): \(error)")
            }
            hindsight.addBackups(of: node.directory)
        }
        var (loss, erasures) = (Loss(takenMs: giver.takenMs), Erasures())
        lines = try hindsight.read()
        for known in lines {
            erasures.formUnion(known.erasures)
            loss.unreadable += known.faults
            loss.messageCount = known.isComplete ? try known.closures.laterMessageCount() : nil
            if known.lacking.isEmpty { continue }
            loss.unreadable.append(
                "\(ShardMap.name(known.lacking)), which only other nodes have: add their "
                    + "directories with --data")
        }
        loss.erasedCount = try rows.count(changedBy: erasures)
        loss.deletedCount = try rows.countAccounts(deletedBy: erasures)
        (self.loss, epoch) = (loss, hindsight.newestEpoch)
    }

    private func soundCheckpoint(of giver: RollbackNode, _ progress: (UInt64) -> Void) throws
        -> NodeImage
    {
        let fault: String
        do {
            let image = try giver.earlier.get()
            guard image.seed.vacant.isEmpty else {
                throw StartFailure(
                    "it lacks \(ShardMap.name(image.seed.vacant)), and only a standby has all")
            }
            let unfilled = image.replay.emptyShards.isEmpty ? nil : "it was still being filled"
            guard let found = try image.damage(progress: progress).first ?? unfilled else {
                return image
            }
            fault = found
        } catch let error as NodeImage.NoRoom {
            throw error
        } catch {
            fault = "\(error)"
        }
        throw StartFailure(
            "the checkpoint of node \(source) is not whole: \(fault). Nothing was changed: name "
                + "another node of a cluster with --source, or restore a backup")
    }
}
