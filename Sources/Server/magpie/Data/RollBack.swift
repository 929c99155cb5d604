import ArgumentParser
import Bytes
import MagpieServer
import NodeCore
import NodeDirectory
import Platform

/// `magpie rollback`: returns to the checkpoint that was taken before an upgrade.
struct RollBack: DestroyingCommand {
    static let configuration = CommandConfiguration(
        commandName: "rollback",
        abstract: "Return to the data as it was before the last upgrade.",
        discussion: """
            The checkpoint is kept for a day. Stop all nodes, run this with the new release for \
            the directories of all nodes, then install the earlier release and start them. One \
            node gives its checkpoint to all; the others keep their files and are filled from it. \
            Anything erased since the upgrade stays erased. If it is interrupted, run it again. It \
            returns to 0.5.0 or later; for an older release, restore a backup.

            Examples:
              magpie rollback --data /var/lib/magpie
              magpie rollback --data /var/lib/magpie --source 1
              magpie rollback --data cluster/node-1 --data cluster/node-2 --data cluster/node-3
            """)

    @Option(help: "A node's data directory. May be repeated.") var data: [String]

    @Option(
        help: "The node whose checkpoint is used; the same on all machines. (default: the first)")
    var source: UInt16?

    @Flag(help: "Bring back what was erased since the upgrade, as after a wrong retention.")
    var withErased = false

    @OptionGroup var consent: Consent

    func validate() throws {
        if data.isEmpty { throw ValidationError("--data is missing: name the data directory") }
    }

    func survey() async throws -> Destruction {
        let rollback = try await Blocking.run {
            defer { WayBack.giveBack(data) }
            var progress = Progress()
            return try Rollback(data, source: source, seams: .linux) { progress.check($0) }
        }
        return Destruction(
            losses: lines(about: rollback), question: "Go back?",
            close: { await WayBack.close(data) { rollback.close() } },
            perform: { try await Blocking.run { try goBack(rollback) } })
    }

    private func lines(about rollback: Rollback) -> [String] {
        var lines = rollback.interrupted.map { "The interrupted rollback of \($0) is finished." }
        if let loss = rollback.loss {
            lines.append(
                "The checkpoint of node \(rollback.source) is of \(UTCTime(ms: loss.takenMs)).")
            lines += loss.unreadable.map { "warning: cannot use all of \($0)" }
            if loss.erasedCount > 0, !withErased {
                lines.append(
                    "It has the text or files of \(counted(loss.erasedCount, "message")) erased "
                        + "since. They are erased there too, unless you give --with-erased.")
            }
            if loss.deletedCount > 0, !withErased {
                lines.append(
                    "It has \(counted(loss.deletedCount, "account")) deleted since. They are "
                        + "deleted there too, unless you give --with-erased.")
            }
            if let count = loss.messageCount {
                lines.append(
                    "\(counted(count, "message")) would be lost, with all other changes since then."
                )
            } else {
                lines.append(
                    "All changes since then would be lost. Their number is unknown, and so is some "
                        + "of what was erased or closed since. Devices that may have been signed "
                        + "out are signed out.")
            }
        }
        lines += rollback.emptied.map {
            "All messages in \($0) are set aside, and come from the checkpoint of node "
                + "\(rollback.source)."
        }
        if !rollback.hasSource, !rollback.emptied.isEmpty {
            lines.append("That node must be rolled back too. It says how many messages are lost.")
        }
        return lines
    }

    private func goBack(_ rollback: Rollback) throws {
        for line in try rollback.run(isErasing: !withErased).lines { print(line.escaped) }
        for path in rollback.emptied {
            print(
                "\(path)/\(Rollback.keptFolder) holds the node's former data, until it is filled.")
        }
        print("The settings and the place of the backups need care: see docs/operate/upgrading.md.")
        print("Done. When all nodes are rolled back, install the earlier release and start them.")
    }
}
