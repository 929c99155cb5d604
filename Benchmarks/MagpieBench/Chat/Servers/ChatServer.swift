import Foundation
import NIOCore

/// A running chat server with the people of one scene, all of whom can sign in.
///
/// Called from the command's thread, which it may block; only links are made on the event loop.
/// A link is `opened` once messages would reach it.
protocol ChatServer: LinkSource {
    /// The processes from which all others of the server and its database descend.
    var processes: [ChildProcess] { get }

    /// A connection of somebody's client during the working day.
    func makeLink(
        for client: DayClient, attempt: Int, on loop: any EventLoop,
        report: @escaping (LinkEvent) -> Void
    ) -> Link
    /// How often the archive holds each message up to `last`, by its number.
    func archived(last: UInt64) throws -> [UInt8]
    func stop()
}

/// What a server is started with.
struct ChatSetting: Sendable {
    let scene: Scene
    /// Empty and the server's own.
    let directory: String
    /// For clients. A cluster also takes the next two, and it or a database those 1,000 above.
    let port: Int
    let loop: any EventLoop
}

/// Who is connected, and who writes to whom.
struct Scene: Sendable {
    enum Kind: String, Sendable {
        /// Each person has a conversation with each other one.
        case direct
        /// All are in one group.
        case group
        /// Nobody writes.
        case idle
        /// People follow the script of a ``WorkingDay``.
        case day
    }

    let kind: Kind
    let people: Int
    /// Connections of each person; more than one only where nobody writes.
    var devices = 1
    var day: WorkingDay?

    /// Connection `n` is that of person `n % people`.
    var connections: Int { day?.online ?? people * devices }

    /// How many people a message must reach.
    func receivers(of message: UInt64) -> Int {
        guard let day else { return kind == .group ? people - 1 : 1 }
        return day.onlineCount(in: day.message(message).conversation) - 1
    }

    /// Without a script, people take turns.
    func sender(of message: UInt64) -> Int {
        day?.message(message).writer ?? Int(message % UInt64(people))
    }

    func text(of message: UInt64) -> [UInt8] { day?.text(message) ?? Bodies.body(message) }

    /// Whether a message goes to a direct conversation.
    func isDirect(_ message: UInt64) -> Bool {
        day.map { $0.members[$0.message(message).conversation].count == 2 } ?? (kind == .direct)
    }
}

/// The engines of the comparison.
enum ChatEngineKind: String, CaseIterable, Sendable {
    case magpie
    case cluster = "magpie-cluster"
    case ejabberd
    case ejabberdOnPostgreSQL = "ejabberd-postgresql"
    case prosody

    /// What has happened to a message when it is delivered.
    var durability: String {
        switch self {
        case .magpie: "synced to the log and applied"
        case .cluster: "synced to two of three logs and applied"
        case .ejabberd, .prosody: "committed to SQLite (WAL, synchronous=FULL)"
        case .ejabberdOnPostgreSQL: "committed to PostgreSQL (fsync and synchronous_commit on)"
        }
    }

    /// The Debian packages that it needs, the server first.
    var packages: [String] {
        switch self {
        case .magpie, .cluster: []
        case .ejabberd: ["ejabberd", "erlang-p1-sqlite3", "sqlite3"]
        case .ejabberdOnPostgreSQL: ["ejabberd", "erlang-p1-pgsql", "postgresql"]
        case .prosody: ["prosody", "lua-dbi-sqlite3", "sqlite3"]
        }
    }

    /// The version of its Debian package, and that of PostgreSQL. Throws if a package is missing.
    func packageVersion(log: String) throws(UsageError) -> String {
        let versions = packages.map { package -> Substring? in
            let arguments = ["--show", "--showformat=${db:Status-Status} ${Version}", package]
            let output = try? ChildProcess.output("/usr/bin/dpkg-query", arguments, log: log)
            let words = output.map { String(decoding: $0, as: UTF8.self).split(separator: " ") }
            return words?.first == "installed" ? words?.last : nil
        }
        let missing = zip(packages, versions).filter { $1 == nil }.map(\.0).joined(separator: " ")
        guard missing.isEmpty, let version = versions.first ?? nil else {
            throw UsageError(
                "\(rawValue): not installed; apt-get install \(missing), "
                    + "or leave it out of --engines")
        }
        guard self == .ejabberdOnPostgreSQL, let database = versions.last ?? nil else {
            return String(version)
        }
        return "\(version), PostgreSQL \(database)"
    }
}
