import ChatModel
import Logging
import NodeCore
import Platform
import Secrets
import Synchronization

/// The token that proves that the operator asks. All nodes of a cluster have the same, and it
/// changes with the cluster's key.
///
/// Requests carry it as `Authorization: Bearer`, which pages of other origins cannot send. A node
/// confirms its key with a majority before each call, except for calls that concern only itself,
/// which operators need during an outage.
///
/// The user id of the calling process would prove nothing, since a proxy may run as root too. A
/// proxy that adds no headers also looks like a local program, so what `/status` and `/metrics`
/// reveal without the token must be harmless.
struct OperatorToken: Sendable {
    let secrets: ClusterSecrets

    private var text: String { Base64URL.encode(secrets.secret(for: "operator")) }

    func matches(_ token: String) -> Bool { HMAC.isEqual([UInt8](token.utf8), [UInt8](text.utf8)) }

    /// Keeps the token in a file that only the operator can read, also after it has changed.
    func keep(in directory: String, _ logger: Logger) {
        // Otherwise the start could overwrite a newer token with the one that it has read.
        let writing = Mutex(())
        let update: @Sendable () -> Void = { [weak secrets] in
            do {
                try writing.withLock { _ in
                    try secrets.map(OperatorToken.init)?.write(in: directory)
                }
            } catch {
                // The disk may be full, and clients can read all the same.
                logger.error("the operator's token could not be written: \(error)")
            }
        }
        secrets.whenChanged(update)
        update()
    }

    private func write(in directory: String) throws {
        let disk = LinuxFileSystem()
        let path = "\(directory)/\(RunningServer.tokenFile)"
        let line = [UInt8]((text + "\n").utf8)
        if (try? disk.contents(of: path, bytesMax: line.count + 1)) == line { return }
        // A command that reads the file meanwhile finds the old token or the new one.
        try disk.replace(path, with: line)
    }
}
