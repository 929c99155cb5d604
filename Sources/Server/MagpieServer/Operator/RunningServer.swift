import Foundation
import Platform

/// A server that runs on this machine, found by the lock that it holds on its data directory. Only
/// root and the user who runs it can find it, so finding it is the proof of being the operator.
package struct RunningServer: Equatable, Sendable {
    /// The process.
    package let process: Int32
    /// The user as whom it works.
    package let user: UInt32
    /// Its data directory.
    package let directory: String
    /// Where it listens, for clients and for other nodes, lowest port first.
    package let sockets: [ListeningSocket]

    /// The file of a data directory whose text proves that the operator asks.
    package static let tokenFile = "operator-token"

    /// All that this user may see.
    package static func all(proc: String = "/proc") -> [RunningServer] {
        let table = ProcessTable(root: proc)
        let listening = ListeningSocket.all(proc: proc)
        return table.identifiers.compactMap { process in
            let files = table.openFiles(process)
            guard let user = table.user(process),
                let lock = files.first(where: { holds(process, $0) })
            else { return nil }
            let links = Set(files)
            return RunningServer(
                process: process, user: user, directory: String(lock.dropLast("/LOCK".count)),
                sockets: listening.filter { links.contains("socket:[\($0.inode)]") }
                    .sorted { $0.port < $1.port })
        }
    }

    /// Whether an open file is a data directory's lock, and the process the one that took it.
    private static func holds(_ process: Int32, _ path: String) -> Bool {
        guard path.hasSuffix("/LOCK"), let text = SmallFile.text(path, ownedBy: nil) else {
            return false
        }
        return holder(text) == process
    }

    /// The process that a lock names: `magpie, process 12 on host`.
    static func holder(_ lock: String) -> Int32? {
        let words = lock.split(whereSeparator: \.isWhitespace)
        guard words.count > 2, words[0] == "magpie,", words[1] == "process" else { return nil }
        return Int32(words[2])
    }

    /// The text that proves to this server that its operator asks; nil when it cannot be read.
    ///
    /// Root reads it for anybody's server, so the file has to belong to the server's user: a link
    /// to somebody else's secret is not followed to whoever laid it.
    package var token: String? {
        SmallFile.text("\(directory)/\(Self.tokenFile)", ownedBy: user).flatMap(Self.token(in:))
    }

    /// A token as a file has it: one word that a header can carry.
    package static func token(in text: String) -> String? {
        let token = text.trimmingCharacters(in: .whitespacesAndNewlines)
        let isWord = token.utf8.allSatisfy { (0x21...0x7E).contains($0) }
        return token.isEmpty || !isWord ? nil : token
    }
}
