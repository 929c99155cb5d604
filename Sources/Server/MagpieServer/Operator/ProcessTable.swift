import Foundation

/// What `/proc` tells of the processes on this machine. Only root and the user who runs a process
/// see which files it has open.
struct ProcessTable {
    /// Another directory in tests.
    var root = "/proc"

    /// The ids of all processes.
    var identifiers: [Int32] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: root)) ?? []
        return names.compactMap { Int32($0) }.sorted()
    }

    /// What a process has open: paths, and `socket:[INODE]`.
    func openFiles(_ process: Int32) -> [String] {
        let folder = "\(root)/\(process)/fd"
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        return names.compactMap {
            try? FileManager.default.destinationOfSymbolicLink(atPath: "\(folder)/\($0)")
        }
    }

    /// The user as whom a process works.
    func user(_ process: Int32) -> UInt32? {
        let lines = text("\(process)/status").split(separator: "\n")
        // Real, effective, saved, and for files.
        let users = lines.first { $0.hasPrefix("Uid:") }?.split(whereSeparator: \.isWhitespace)
        return users.flatMap { $0.count > 2 ? UInt32($0[2]) : nil }
    }

    /// A process's short name.
    func name(_ process: Int32) -> String {
        text("\(process)/comm").trimmingCharacters(in: .newlines)
    }

    private func text(_ path: String) -> String {
        (try? String(contentsOfFile: "\(root)/\(path)", encoding: .utf8)) ?? ""
    }
}

/// A program that listens on a port.
package struct PortHolder: Equatable, Sendable {
    /// Its process.
    package let process: Int32
    /// Its short name, as `nginx`.
    package let name: String

    /// Who has a socket; nil when this user may not see it.
    package static func of(_ socket: ListeningSocket, proc: String = "/proc") -> PortHolder? {
        let table = ProcessTable(root: proc)
        let link = "socket:[\(socket.inode)]"
        return table.identifiers.first { table.openFiles($0).contains(link) }
            .map { PortHolder(process: $0, name: table.name($0)) }
    }
}
