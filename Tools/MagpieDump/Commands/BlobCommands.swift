import ArgumentParser

/// `magpie-dump blob …`
struct BlobCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "blob", abstract: "Uploaded files.",
        discussion: Manual.page(
            """
            The bytes of an upload are a blob. Blobs are stored in volumes, under a hash that \
            begins with the id that clients see. Files of the first release have their SHA-256 \
            instead. docs/formats/blob-volume.md has the details.
            """,
            examples: "blob check ./data", "blob list ./data", "blob show ./data 3fa4 --out a.jpg"),
        subcommands: [Check.self, List.self, Show.self, Restore.self])

    struct Check: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check",
            abstract: "Reads every blob and verifies its checksums.",
            discussion: Manual.page(
                """
                A torn end is usually an upload that a crash interrupted, and does not count as \
                damage. Damage to uploads of the last seconds before a crash looks the same.
                """,
                examples: "blob check ./data", "blob check 0000000000000001.volume --json"))
        @Argument(help: "Volumes or directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectBlobs(paths) { try $0.check($1) }
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "Prints the hash, size and location of each blob.",
            discussion: Manual.page(
                "This reads headers only. `blob check` verifies the contents.",
                examples: "blob list ./data", "blob list ./data/blobs --json"))
        @Argument(help: "Volumes or directories.", completion: .file())
        var paths: [String]
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspectBlobs(paths) { try $0.list($1) }
        }
    }

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Verifies one blob, and can copy it to a file.",
            discussion: Manual.page(
                "A damaged blob is not copied.",
                examples: "blob show ./data 3fa4", "blob show ./data 3fa4 --out photo.jpg"))
        @Argument(help: "A volume or a directory.", completion: .file())
        var path: String
        @Argument(help: "A blob id, or the hash from `blob list` or its first digits.")
        var hash: String
        @Option(help: "Copy the blob to this file, which must not exist.") var out: String?
        @OptionGroup var common: CommonOptions

        func validate() throws {
            guard !hash.isEmpty, hash.allSatisfy({ $0.isHexDigit || $0 == "-" }) else {
                throw ValidationError("a hash has hexadecimal digits, not '\(hash)'")
            }
        }

        func run() throws {
            try common.inspectBlobs([path]) { try $0.show($1, prefix: hash, out: out) }
        }
    }

    struct Restore: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "restore",
            abstract: "Copies missing and damaged blobs from a backup.",
            discussion: Manual.page(
                """
                Stop the node first. The backup may come from any node of the cluster. Files that \
                were deleted since the backup are removed again when the node starts.
                """,
                examples: "blob restore ./data --from ./backup"))
        @Argument(help: "The data directory.", completion: .file())
        var data: String
        @Option(help: "A copy of a data directory, or one of its volumes.") var from: String
        @OptionGroup var common: CommonOptions

        func run() throws {
            try common.inspect { _, report, _ in
                try BlobInspector(places: .asOwner, report: report).restore(data, from: from)
            }
        }
    }
}

extension CommonOptions {
    /// ``inspect(_:)`` for each path of a command about blobs.
    func inspectBlobs(_ paths: [String], _ body: (BlobInspector, String) throws -> Void) throws {
        try read(paths) { places, report, _ in
            for path in paths { try body(BlobInspector(places: places, report: report), path) }
        }
    }
}
