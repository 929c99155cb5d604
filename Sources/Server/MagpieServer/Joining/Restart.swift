import Foundation
import Synchronization
import UnixSignals

/// Lets the process begin anew after a graceful stop. It keeps its id, so a service manager, a
/// container or a terminal sees one server throughout.
final class Restart: Sendable {
    /// Read at the start, since an upgrade may replace the file.
    private let program: String? = try? FileManager.default.destinationOfSymbolicLink(
        atPath: "/proc/self/exe")
    private let isWanted: Atomic<Bool> = Atomic(false)

    /// Whether the server stops in order to begin anew.
    var isDue: Bool { isWanted.load(ordering: .relaxed) }

    /// Throws if the program is no longer there to be run.
    func requireProgram() throws(ConfigurationError) {
        guard let program, access(program, X_OK) != 0 else { return }
        throw ConfigurationError("the program \(program) is gone: put it back")
    }

    /// Makes the restart due, and then calls `stop`. A signal that stops the server takes it back.
    func request(stop: @escaping @Sendable () -> Void) {
        guard !isWanted.exchange(true, ordering: .relaxed) else { return }
        Task {
            let signals = await UnixSignalsSequence(trapping: .sigterm, .sigint)
            stop()
            for await _ in signals { isWanted.store(false, ordering: .relaxed) }
        }
    }

    /// Replaces the process by a new run of the same command. It returns only with an error.
    func perform() throws(ConfigurationError) {
        // The new program inherits this thread's mask, and pool threads block all signals.
        var none = sigset_t()
        sigemptyset(&none)
        pthread_sigmask(SIG_SETMASK, &none, nil)
        fflush(nil)
        execv(program ?? "/proc/self/exe", CommandLine.unsafeArgv)
        throw ConfigurationError(
            "the server cannot restart itself (\(String(cString: strerror(errno)))): start it again"
        )
    }
}
