import ArgumentParser
import Foundation

/// What SIGTERM and SIGINT do until a command traps them itself.
///
/// Process 1, as in a container, cannot rely on their default action: the kernel drops every such
/// signal for which it has no handler.
enum StopSignals {
    /// Installs the handlers. It comes before the arguments are parsed, which takes a while.
    static func prepare() {
        let servers = [Serve._commandName, RelayCommand._commandName]
        let isServer = CommandLine.arguments.dropFirst().first.map(servers.contains) ?? false
        if isServer { return prepareServer() }
        for number in [SIGINT, SIGTERM] where getpid() == 1 { endProcess(at: number) }
    }

    /// A server traps them before it listens, and its disk is whole at any moment.
    static func prepareServer() {
        for number in [SIGINT, SIGTERM] { signal(number) { _ in _exit(0) } }
    }

    /// Lets a signal end the process. Process 1 exits with the code that a shell would report.
    static func endProcess(at number: Int32) {
        if getpid() == 1 {
            signal(number) { _exit(128 + $0) }
        } else {
            signal(number, SIG_DFL)
        }
    }

    /// Whether the process ignores a signal, as it does SIGHUP under nohup.
    static func isIgnored(_ number: Int32) -> Bool {
        var action = sigaction()
        sigaction(number, nil, &action)
        return unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self)
            == unsafeBitCast(SIG_IGN, to: Int.self)
    }
}
