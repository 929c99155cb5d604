import Foundation
import MagpieServer

/// The service that the package installs, run by systemd or, where that does not run, as in a
/// container, by Debian's script for it.
struct InstalledService {
    static let settings = "/etc/magpie/magpie.yaml"
    private static let script = "/etc/init.d/magpie"
    private static let log = "/var/log/magpie.log"
    // A new start of the machine empties /run, and also gives the server its settings.
    private static let restartMark = "/run/magpie-restart-due"

    /// The data directory that the settings name.
    let data: String

    /// systemd's own test for whether it manages this machine.
    let isSystemd = FileManager.default.fileExists(atPath: "/run/systemd/system")

    /// The server, if it runs.
    var server: RunningServer? { RunningServer.all().first { $0.directory == data } }

    /// What shows people the log.
    var logCommand: String { isSystemd ? "journalctl -u magpie" : "less \(Self.log)" }

    /// Throws when the package is not installed.
    func requireInstalled() throws {
        let isInstalled =
            isSystemd
            ? run("systemctl", ["cat", "magpie.service"]).isDone
            : FileManager.default.isExecutableFile(atPath: Self.script)
        guard isInstalled else {
            throw CommandFailure(
                "the service is not installed: install the package first, as in "
                    + "apt install ./magpie_VERSION_ARCH.deb")
        }
    }

    /// The settings were changed, and the server has not been started since.
    var isRestartDue: Bool { FileManager.default.fileExists(atPath: Self.restartMark) }

    /// Notes that the settings are about to change, so that a later run knows after a kill.
    func markRestartDue() throws { try Data().write(to: URL(fileURLWithPath: Self.restartMark)) }

    /// Starts the server, now and with the machine; one that runs begins anew with its settings.
    func start() throws {
        if isSystemd {
            try require("systemctl", "enable", "--quiet", "magpie.service")
            // A service that has failed too often would stay down.
            _ = run("systemctl", ["reset-failed", "magpie.service"])
            // The old server must not answer what is asked of the new one.
            try require("systemctl", "stop", "magpie.service")
            try require("systemctl", "start", "--no-block", "magpie.service")
        } else {
            try require("update-rc.d", "magpie", "enable")
            try require(Self.script, "restart")
        }
        if isRestartDue { try FileManager.default.removeItem(atPath: Self.restartMark) }
    }

    private func require(_ program: String, _ arguments: String...) throws {
        let (isDone, output) = run(program, arguments)
        guard isDone else {
            let command = ([program] + arguments).joined(separator: " ")
            throw CommandFailure("\(command) failed: \(output)")
        }
    }

    /// What the server says it is doing.
    var status: String? {
        let line = isSystemd ? property("StatusText") : log.last ?? ""
        return line.isEmpty ? nil : line
    }

    /// The server has ended, or ends again and again.
    var isFailed: Bool {
        guard isSystemd else { return server == nil }
        return property("ActiveState") == "failed" || (Int(property("NRestarts")) ?? 0) > 2
    }

    /// The last line of its log, or better the last that says what is wrong.
    var lastWords: String { complaint ?? log.last ?? "" }

    /// What this start of the server has last said to be wrong.
    var complaint: String? {
        // Without systemd nothing tells the starts apart.
        (isSystemd ? log[...] : log.suffix(1)).last { line in
            [" warning ", " error ", " critical "].contains { line.contains($0) }
        }
    }

    private var log: [String] {
        let start = "_SYSTEMD_INVOCATION_ID=" + (isSystemd ? property("InvocationID") : "")
        let text =
            isSystemd
            ? run("journalctl", ["-n", "50", "-o", "cat", "_COMM=magpie", start]).output
            : (try? String(contentsOfFile: Self.log, encoding: .utf8)) ?? ""
        return text.split(separator: "\n").map(String.init)
    }

    /// Whether the server's user may read a file.
    func canRead(_ path: String) -> Bool {
        let user = ["--reuid", "magpie", "--regid", "magpie", "--init-groups"]
        return run("setpriv", user + ["test", "-r", path]).isDone
    }

    /// Writes as the server's user, who then owns the files, and cannot lead root astray by links.
    func asItsUser(_ body: () throws -> Void) throws {
        guard let user = getpwnam("magpie")?.pointee, setegid(user.pw_gid) == 0,
            seteuid(user.pw_uid) == 0
        else { throw CommandFailure("there is no user magpie: install the package again") }
        defer { _ = (seteuid(0), setegid(getgid())) }
        try body()
    }

    private func property(_ name: String) -> String {
        run("systemctl", ["show", "magpie.service", "--value", "--property", name]).output
    }

    /// Runs a program of the system; its output is short.
    private func run(_ program: String, _ arguments: [String]) -> (isDone: Bool, output: String) {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = [program] + arguments
        let pipe = Pipe()
        process.standardInput = FileHandle.nullDevice
        process.standardOutput = pipe
        process.standardError = pipe
        do { try process.run() } catch { return (false, "\(error)") }
        let output = pipe.fileHandleForReading.readDataToEndOfFile()
        process.waitUntilExit()
        let text = String(decoding: output, as: UTF8.self)
        return (
            process.terminationStatus == 0, text.trimmingCharacters(in: .whitespacesAndNewlines)
        )
    }
}
