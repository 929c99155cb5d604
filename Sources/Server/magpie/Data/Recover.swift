import ArgumentParser
import Bytes
import ChatModel
import MagpieServer
import NodeCore
import NodeDirectory
import Platform

/// `magpie recover`: goes on from one node when the majority of a cluster is lost for good.
struct Recover: DestroyingCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover",
        abstract: "Start a new cluster from a surviving node, if the majority is lost for good.",
        discussion: """
            Stop all nodes first. If a majority can come back, start those instead: that loses \
            nothing. Given several directories, it takes the undamaged one with the most messages. \
            Compare directories on other machines with --dry-run, and recover only one. If it is \
            interrupted, run it again. If the node lacks files, as after "placement set --replicas \
            3", run it with --join on each of the other survivors. After "placement set --learners \
            off", name all survivors at once: each shard comes from the survivor that has the most \
            of it.

            Examples:
              magpie recover --data /var/lib/magpie --dry-run
              magpie recover --data /srv/magpie-1 --data /srv/magpie-2
              magpie recover --data /var/lib/magpie --join
            """)

    @Option(help: "The data directory of a surviving node. May be repeated.") var data: [String]

    @Flag(help: "Accept damaged tables, if there is no undamaged directory and no backup.")
    var acceptDamage = false

    @Flag(help: "Another node was recovered: keep only the files, and bring them to its cluster.")
    var join = false

    @OptionGroup var consent: Consent

    private typealias Survivor = (recovery: Recovery, contents: Recovery.Contents)

    func validate() throws {
        if data.isEmpty { throw ValidationError("--data is missing: name a surviving directory") }
        if join, data.count > 1 { throw ValidationError("--join takes one --data at a time") }
    }

    func survey() async throws -> Destruction {
        let (all, chosen, lines) = try await Blocking.run {
            defer { WayBack.giveBack(data) }
            var (all, progress) = ([Recovery](), Progress())
            do {
                for path in data {
                    all.append(try Recovery(path, seams: .linux) { progress.check($0) })
                }
                let (chosen, lines) = try join ? joining(all[0]) : choose(among: all)
                return (all, chosen, lines)
            } catch {
                for recovery in all { recovery.close() }
                throw error
            }
        }
        return Destruction(
            losses: lines,
            question: join
                ? "Keep only the files of \(chosen.directory)?"
                : "Make \(chosen.directory) the beginning of a new cluster?",
            close: { await WayBack.close(data) { for recovery in all { recovery.close() } } },
            perform: {
                if join {
                    try await Blocking.run { try chosen.keepOnlyFiles() }
                    return print("Done. Start this node once the recovered one runs.")
                }
                let wayIn = try await Blocking.run { try Self.wayIn(beside: chosen) }
                let node = try await Blocking.run { try chosen.found() }
                print("Done. Start node \(node), then the other nodes " + wayIn)
                if case .readable(let found) = chosen.state, let options = found.spreadOptions {
                    print(WayBack.spreadAgain(options))
                }
                print("If it was a standby, first delete that and the lost nodes from its file.")
                print("A cluster takes new files once two of its nodes run.")
                print(WayBack.handOver())
            })
    }

    /// Survivors are emptied only when the chosen node is known to have every file.
    private static func wayIn(beside chosen: Recovery) throws -> String {
        let join =
            "without emptying them,\nfor they may have files that this one lacks: "
            + "first run 'magpie recover --join' on each survivor."
        guard case .readable(let contents) = chosen.state else { return join }
        if contents.hasPartOfFiles || chosen.isAssembled { return join }
        let hasAllFiles = try contents.damage.isEmpty && chosen.missingFileCount() == 0
        return hasAllFiles ? "with empty data directories." : join
    }

    private func joining(_ recovery: Recovery) -> (Recovery, lines: [String]) {
        var lines = [
            "\(recovery.directory) keeps its files, and gets all else from the recovered node."
        ]
        if case .readable(let found) = recovery.state {
            lines.append(
                "Its \(counted(found.messageCount, "message")) are set aside, "
                    + "and deleted once it is filled."
            )
        }
        return (recovery, lines)
    }

    /// The best directory, and what the operator should know of it and the others.
    private func choose(among all: [Recovery]) throws -> (Recovery, lines: [String]) {
        var (survivors, lines) = ([Survivor](), [String]())
        for recovery in all {
            let path = recovery.directory
            switch recovery.state {
            case .interrupted:
                return (recovery, ["The interrupted recovery of \(path) is finished."])
            case .unreadable(let reason): lines.append("\(path) is damaged or empty: \(reason)")
            case .readable(let found):
                survivors.append((recovery, found))
                lines.append(
                    "\(path): node \(found.node), \(counted(found.messageCount, "message"))")
                if !found.vacantShards.isEmpty {
                    lines.append("  on other nodes: \(ShardMap.name(found.vacantShards))")
                }
                lines += found.damage.map { "  damaged: \($0)" }
            }
        }
        func refusal(_ remedy: String) -> CommandFailure {
            CommandFailure((["nothing was changed"] + lines + [remedy]).joined(separator: "\n"))
        }
        guard Set(survivors.map(\.contents.ancestry)).count <= 1 else {
            throw refusal("These directories are of different servers: check --data.")
        }
        guard let best = survivors.max(by: { rank($0.contents) < rank($1.contents) }) else {
            throw refusal("Restore a backup, or see what is left with magpie-dump db repair.")
        }
        var donors = [best]
        if survivors.contains(where: { !$0.contents.vacantShards.isEmpty }) {
            let (given, lacking) = try best.recovery.assemble(from: survivors.map(\.recovery))
            guard lacking.isEmpty else { throw refusal(Self.remedy(lacking: lacking)) }
            for (donor, shards) in zip(survivors, given) where !shards.isEmpty {
                donors.append(donor)
                lines.append("From \(donor.recovery.directory): \(ShardMap.name(shards))")
            }
        }
        guard donors.allSatisfy(\.contents.damage.isEmpty) || acceptDamage || consent.dryRun else {
            throw refusal(
                "Recover a sound directory, or restore a backup. If there is neither, "
                    + "--accept-damage goes on with what can be read.")
        }
        return (best.recovery, lines + (try missing(from: best)))
    }

    private static func remedy(lacking shards: [UInt32]) -> String {
        "None of these directories has \(ShardMap.name(shards)). Copy those of other survivors or "
            + "of a standby to this machine, and name each with --data. If there are none, "
            + "restore a backup."
    }

    private func missing(from survivor: Survivor) throws -> [String] {
        let (recovery, contents) = survivor
        if recovery.isAssembled {
            return [
                "What may be missing:",
                "  all that was acknowledged and none of these nodes had received, erasures too;",
                "  the files that other nodes keep: see --join",
            ]
        }
        var lines = [
            "What may be missing from \(recovery.directory):",
            "  all that other nodes acknowledged and this one had not received, erasures too;",
        ]
        if contents.lastMs > 0 {
            lines.append("  its newest entry is of \(UTCTime(ms: contents.lastMs))")
        }
        if contents.damage.isEmpty {
            let files = try recovery.missingFileCount()
            let cause =
                contents.hasPartOfFiles ? "other nodes keep: see --join" : "it had not copied yet"
            if files > 0 { lines.append("  \(counted(files, "file")) that \(cause)") }
        } else {
            lines.append("  all that is damaged; other nodes cannot be filled with those shards")
        }
        if contents.emptyShardCount > 0 {
            lines += [
                "  \(counted(contents.emptyShardCount, "shard")), whole: it was still being filled",
                "  A backup is probably better than this directory.",
            ]
        }
        return lines
    }

    private func rank(_ contents: Recovery.Contents) -> (Int, Int, UInt64, UInt64) {
        (
            -contents.emptyShardCount, -contents.damage.count, contents.messageCount,
            contents.entryCount
        )
    }
}
