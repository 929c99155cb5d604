import ArgumentParser
import Bytes
import Glibc
import Platform

/// The program: `magpie-dump`.
@main
struct MagpieDump: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "magpie-dump",
        abstract: "Inspects Magpie's files. Only `db repair` and `blob restore` change them.",
        discussion: Manual.page(
            """
            `magpie-dump PATH` prints a summary. The node may be running.

            A PATH is a file or a directory. In a directory, a command reads all files of its \
            kind, except those in backups, before-upgrade and damaged-…, where files are set \
            aside. `magpie-dump help sst scan` explains one command.
            """,
            examples: "./data", "sst check ./data",
            "sst scan ./data/tree/00000000000000ab.sst --limit 20",
            "log verify ./data/log", "db find 8a6e0804-2bd0-4672-b79d-d97027f9071a ./data"),
        version: Release.version,
        subcommands: [
            SummaryCommand.self, TraceCommand.self, TableCommands.self, LogCommands.self,
            ManifestCommands.self, TreeCommands.self,
            IndexCommands.self, BlobCommands.self, ReportCommand.self,
        ])

    /// Parses, runs, and ends with the status that the discussion above promises.
    static func main() {
        ProcessLimits.forbidCoreDumps()
        _ = ProcessLimits.raiseOpenFiles()
        do {
            var command = try parseAsRoot(completed(Array(CommandLine.arguments.dropFirst())))
            defer { ProgressLine.clear() }
            try command.run()
        } catch let error as ExitCode {
            exit(withError: error)
        } catch let error where exitCode(for: error) == .success {
            exit(withError: error)
        } catch let mistake as UsageMistake {
            complain("magpie-dump: \(mistake)")
            exit(withError: ExitCode(2))
        } catch let error where exitCode(for: error) == .validationFailure {
            complain(fullMessage(for: error))
            exit(withError: ExitCode(2))
        } catch {
            complain("magpie-dump: \(error)")
            exit(withError: ExitCode(1))
        }
    }

    /// Puts `summary` before a bare path. As a default subcommand, it would also replace the help
    /// that the program prints without arguments.
    private static func completed(_ arguments: [String]) -> [String] {
        let commands = configuration.subcommands.map { $0._commandName } + ["help"]
        guard let first = arguments.first(where: { !["--json", "--text", "--hex"].contains($0) }),
            !first.hasPrefix("-"), !commands.contains(first)
        else { return arguments }
        return ["summary"] + arguments
    }

    /// Writes a line to standard error, behind all output so far.
    static func complain(_ text: String) {
        ProgressLine.clear()
        fflush(nil)
        let line = Array((text + "\n").utf8)
        _ = line.withUnsafeBytes { write(STDERR_FILENO, $0.baseAddress, $0.count) }
    }
}

/// What every command takes.
struct CommonOptions: ParsableArguments {
    @Flag(help: "Print one JSON object per line.")
    var json = false

    @Flag(help: "Print keys and values as bytes, including secrets.")
    var hex = false

    @Flag(help: "Print messages, profiles and devices as text, and names beside identifiers.")
    var text = false

    /// Runs `body` with a report on standard output; ends with status 1 when it found corruption.
    func inspect(_ body: (Places, Report, KeyText) throws -> Void) throws {
        let report = Report(isJSON: json, notes: MagpieDump.complain, sink: ProgressLine.print)
        try body(Places(), report, KeyText(isHex: hex))
        if report.problems > 0 { throw ExitCode(1) }
    }

    /// ``inspect(_:)`` for a command that only reads, and so may run beside a node.
    func read(_ paths: [String], _ body: (Places, Report, KeyText) throws -> Void) throws {
        try inspect { places, report, keys in
            try places.reading(paths, report: report) { try body($0, report, keys) }
        }
    }

    /// ``inspect(_:)`` for each path of a command about tables.
    func inspectTables(_ paths: [String], _ body: (TableInspector, String) throws -> Void) throws {
        try read(paths) { places, report, keys in
            defer {
                for data in Set(paths.compactMap(places.dataDirectory)) {
                    report.noteLogTail(around: data, places)
                }
            }
            for path in paths {
                let keys = KeyText(isHex: keys.isHex, text: chatText(path, places))
                try body(TableInspector(places: places, report: report, keys: keys), path)
            }
        }
    }

    /// ``inspect(_:)`` for each path of a command about trees.
    func inspectTrees(_ paths: [String], _ body: (ManifestInspector, String) throws -> Void) throws
    {
        try read(paths) { places, report, keys in
            for path in paths {
                let keys = KeyText(isHex: keys.isHex, text: chatText(path, places))
                try body(ManifestInspector(places: places, report: report, keys: keys), path)
            }
        }
    }

    /// ``inspect(_:)`` for each path of a command about logs.
    func inspectLogs(_ paths: [String], _ body: (LogInspector, String) throws -> Void) throws {
        try read(paths) { places, report, _ in
            for path in paths {
                let text = chatText(path, places)
                try body(LogInspector(places: places, report: report, text: text), path)
            }
        }
    }

    private func chatText(_ path: String, _ places: Places) -> ChatText? {
        text ? ChatText(around: path, places: places) : nil
    }
}
