import ArgumentParser
import Backup
import Bytes
import Foundation
import MagpieServer
import NodeCore
import NodeDirectory
import Platform

/// `magpie restore`: makes a data directory from a backup.
struct Restore: DestroyingCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Create a data directory from a backup.",
        discussion: """
            Serve it alone, or as the first node of a cluster of any size: start the other nodes \
            with empty directories, and they are filled from it. A cluster that has lost one disk \
            needs no restore. Anything that later backups or the old data directory show as \
            erased, closed or protected stays so. If a part of the backup is damaged, it restores \
            the rest, says what is lost, and exits with 1. See docs/operate/backups.md.

            Examples:
              magpie restore --from /mnt/backup/magpie --data /var/lib/magpie
              magpie restore --from s3://bucket/chat --passphrase-file passphrase --data ./data
              magpie restore --from /mnt/backup/magpie --backup 12 --new-keys --data ./data
              magpie restore --from /mnt/backup/magpie --old-data /mnt/old/magpie --data ./data
            """)

    @Option(help: "A directory, or s3://BUCKET/FOLDER.") var from: String
    @Option(help: "The new data directory. It must not hold a node's data.") var data: String

    @Option(help: "A backup's number or name, as 'backup verify' lists them. (default: the newest)")
    var backup: String?

    @Option(help: "The node's number in its new cluster.") var node: UInt16 = 1

    @Option(
        help: """
            A previous data directory of the server. May be repeated. The directory that contains \
            the backups, and the new path with .old appended, are found automatically.
            """)
    var oldData: [String] = []

    @Flag(help: "Sign everybody out and revoke all invitations, such as after a break-in.")
    var newKeys = false

    @Flag(help: "Bring back what was erased since this backup, such as by a wrong retention limit.")
    var withErased = false

    @Flag(help: "Also undo later passwords, keys, sign-outs and removals, such as an intruder's.")
    var reopen = false

    @OptionGroup var secrets: BackUp.Secrets
    @OptionGroup var consent: Consent

    func validate() throws {
        if node == 0 { throw ValidationError("--node: numbers start at 1") }
    }

    func survey() async throws -> Destruction {
        let (name, passedOver, isReplacing) = try await Blocking.run {
            let (name, manifest, passedOver) = try choose(in: open())
            let isReplacing = try Restoration.check(data, seams: .linux)
            for path in oldData {
                try Restoration.check(oldData: path, of: manifest.origin, seams: .linux)
            }
            if consent.dryRun {
                print("Backup \(name) has \(sized(manifest.bytes)).")
                for path in oldData + candidates {
                    print("If \(path) holds later data of this server, the restore reads it too.")
                }
                print("Only 'magpie backup verify' or the restore itself shows if it is whole.")
            }
            return (name, passedOver, isReplacing)
        }
        let replaced = "\(data) holds an unfinished or incomplete restore, which is replaced."
        return Destruction(
            losses: isReplacing ? [replaced] : [], question: "Restore backup \(name)?",
            perform: { try await Blocking.run { try restore(name, passedOver: passedOver) } })
    }

    private func open() throws -> Repository { try secrets.place(from).open(isWriting: false) }

    /// The backup that was asked for. Without `--backup`, the newest whose manifest can be read,
    /// and why newer ones cannot.
    private func choose(in repository: Repository) throws -> (BackupName, BackupManifest, [String])
    {
        let names = try repository.backups()
        if names.isEmpty { throw CommandFailure("no backup in \(from) was completed") }
        var faults: [String] = []
        for name in names.reversed() where isWanted(name) {
            do {
                return (name, try repository.manifest(name), faults)
            } catch let error as BackupError where error.kind == .damaged {
                faults.append(error.description)
            }
        }
        guard let fault = faults.first else {
            throw CommandFailure("no such backup; there are:" + names.map { "\n  \($0)" }.joined())
        }
        throw CommandFailure("\(fault): find a whole backup with 'magpie backup verify'")
    }

    private func isWanted(_ name: BackupName) -> Bool {
        backup.map { Int($0) == name.number || name.description == $0 } ?? true
    }

    /// Where the old data lies if the operator has followed the manual.
    private var candidates: [String] {
        let new = URL(fileURLWithPath: data).standardizedFileURL
        // If the old one of an earlier restore was still there, `mv` has put the next inside it.
        var paths = [new.path + ".old", "\(new.path).old/\(new.lastPathComponent)"]
        var folder = URL(fileURLWithPath: from).standardizedFileURL.path
        while !from.lowercased().hasPrefix("s3:"), folder != "/" {
            folder = URL(fileURLWithPath: folder).deletingLastPathComponent().path
            paths.append(folder)
        }
        // Any folder can have a `log`, so only these files make it a data directory.
        return paths.filter { path in
            ["SUPERBLOCK", "tree/CURRENT"].contains {
                FileManager.default.fileExists(atPath: "\(path)/\($0)")
            }
        }
    }

    private func restore(_ name: BackupName, passedOver: [String]) throws {
        let repository = try open()
        let total = sized(try repository.manifest(name).bytes)
        var (options, progress) = (Restoration.Options(), Progress())
        (options.node, options.isRekeying) = (node, newKeys)
        (options.isErasing, options.isReopening) = (!withErased, reopen)
        (options.oldData, options.candidates) = (oldData, candidates)
        let result = try Restoration(name, of: repository, into: data, options, seams: .linux) {
            progress.bytes += UInt64($0)
            progress.show { "\($0) of \(total)" }
        }
        try giveToOwner(of: data)
        print(
            """
            Restored backup \(name) of \(UTCTime(ms: result.manifest.origin.atMs)): \
            \(counted(result.messageCount, "message")), \(counted(result.fileCount, "file")).
            """)
        for path in result.oldData { print("\(path) has told what happened after the backup.") }
        tellOfErasures(result)
        tellOfPeople(result)
        print(
            """
            Next: serve \(data) alone, or as node \(node) of a cluster whose other nodes start \
            empty. If its old cluster still serves, one lost disk needs no restore: start that \
            node with an empty directory instead.
            """)
        let place = URL(fileURLWithPath: from).standardizedFileURL.path
        if let old = candidates.first(where: { place.hasPrefix($0 + "/") }) {
            print("All backups lie in \(old). Keep it until the restored server has made its own.")
        } else {
            print(WayBack.handOver(from))
        }
        if let options = result.spreadOptions { print(WayBack.spreadAgain(options)) }
        for note in result.notes { say("note: \(note)") }
        let faults = passedOver + result.faults
        if faults.isEmpty { return }
        for fault in faults { say("not restored: \(fault)".escaped) }
        for loss in result.losses { say("lost: \(loss)".escaped) }
        say("All else can be served. 'magpie backup verify' shows whether another backup is whole.")
        throw ExitCode.failure
    }

    private func tellOfErasures(_ result: Restoration) {
        if result.erasedBeforeCount > 0 {
            let verb = result.erasedBeforeCount == 1 ? "was" : "were"
            print("\(counted(result.erasedBeforeCount, "message")) \(verb) erased before it.")
            if withErased, result.lastCopies.isEmpty { print("No earlier backup has any of them.") }
        }
        for (name, count) in result.lastCopies {
            print(
                "Backup \(name) is the last that has \(count) of the erased messages or their "
                    + "files: restore with --backup \(name.number) --with-erased.")
        }
        if result.erasedCount > 0 {
            print(
                "Erased again, as later \(result.oldData.isEmpty ? "backups" : "copies") say: "
                    + "\(counted(result.erasedCount, "message")), "
                    + "with their files. --with-erased brings them back.")
        }
        guard result.oldData.isEmpty else { return }
        print(
            "What was erased or deleted after \(UTCTime(ms: result.erasuresKnownUntilMs)) is back.")
    }

    private func tellOfPeople(_ result: Restoration) {
        for line in result.closures.lines { print(line.escaped) }
        let time = UTCTime(ms: result.closuresKnownUntilMs)
        if result.oldData.isEmpty {
            print(
                "New passwords and keys, sign-outs, disabled accounts and removed members after "
                    + "\(time) are undone, unless you name the old data directory with --old-data.")
        } else {
            print("Erasures and lockouts are known up to \(time).")
        }
        if result.hasNewKey { return print("Everybody signs in again.") }
        let isDamaged = !result.losses.isEmpty || !result.notes.isEmpty
        let exception = isDamaged ? ", unless damage has left that in doubt" : ""
        let others = result.closures.lines.isEmpty ? "" : ", apart from any named above"
        print("People are still signed in\(others)\(exception).")
        if result.grantCount > 0 { print(WayBack.provider) }
    }
}

/// What root has made in a data directory must belong to the user who runs the server.
func giveToOwner(of directory: String) throws {
    let path = URL(fileURLWithPath: directory).resolvingSymlinksInPath().path
    var status = stat()
    guard geteuid() == 0, stat(path, &status) == 0, status.st_uid != 0 else { return }
    for name in try FileManager.default.subpathsOfDirectory(atPath: path) where name != "lost+found"
    {
        guard lchown("\(path)/\(name)", status.st_uid, status.st_gid) == 0 else {
            throw CommandFailure("give \(directory) to the server's user with chown -R")
        }
    }
}
