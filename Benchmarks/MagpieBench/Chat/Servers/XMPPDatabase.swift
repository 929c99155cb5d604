import Foundation
import Glibc

/// The SQL database of an XMPP server, which the benchmark fills and reads with the database's own
/// client. Both kinds sync each commit.
struct XMPPDatabase {
    /// The same for a database and its owner in PostgreSQL.
    private static let name: String = "ejabberd"

    /// PostgreSQL's first process. SQLite has none.
    private(set) var process: ChildProcess?
    /// The lines of `ejabberd.yml` that lead here.
    let ejabberdSettings: String
    /// The client's command that creates ejabberd's tables.
    let ejabberdSchema: String
    /// The SQL function that finds a text in another.
    private let find: String
    private let client: [String]
    /// What the client wants before each statement.
    private let option: [String]
    private let log: String

    /// The lines that the statements print.
    @discardableResult
    func run(_ statements: String...) throws -> [String] {
        let arguments = client.dropFirst() + statements.flatMap { option + [$0] }
        let output = try ChildProcess.output(client[0], Array(arguments), log: log)
        return output.split(separator: 0x0A).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The digits of the number of each message among the stanzas in a column.
    func messageNumbers(table: String, column: String) throws -> [String] {
        let place = "\(find)(\(column), '\(XMPPLink.idPrefix)')"
        return try run(
            """
            SELECT substr(\(column), \(place) + \(XMPPLink.idPrefix.count), 16) FROM \(table)
            WHERE \(place) > 0 AND \(find)(\(column), 'body') > 0
            """)
    }

    /// PostgreSQL's immediate shutdown, which ends all its processes and frees its shared memory.
    func stop() { process?.kill(SIGQUIT) }

    // MARK: SQLite

    static func sqlitePath(_ setting: ChatSetting) -> String {
        setting.directory + "/archive.sqlite"
    }

    /// Neither server sets a journal mode. The file is created in WAL mode, which it keeps: a
    /// commit then takes one sync, fewer than with the rollback journal, and is as durable.
    static func sqlite(_ setting: ChatSetting) throws -> XMPPDatabase {
        _ = try Files.makeDirectory(setting.directory)
        let path = sqlitePath(setting)
        let database = XMPPDatabase(
            ejabberdSettings: "sql_type: sqlite\nsql_database: \"\(path)\"",
            ejabberdSchema: ".read /usr/share/ejabberd/sql/lite.sql", find: "instr",
            client: ["/usr/bin/sqlite3", "-init", "/dev/null", "-bail", path], option: [],
            log: path + ".log")
        // The servers use the same library, and leave its default for `synchronous` alone.
        let modes = try database.run("PRAGMA journal_mode = WAL", "PRAGMA synchronous")
        guard modes == ["wal", "2"] else {
            throw EngineError("SQLite does not sync a WAL at each commit here: \(modes)")
        }
        return database
    }

    // MARK: PostgreSQL

    /// Starts a server of its own with the default settings, 1,000 ports above the XMPP server.
    static func postgreSQL(_ setting: ChatSetting) throws -> XMPPDatabase {
        let versions = try FileManager.default.contentsOfDirectory(atPath: "/usr/lib/postgresql")
        let programs = versions.compactMap { Int($0) }.sorted().map {
            "/usr/lib/postgresql/\($0)/bin"
        }
        guard let bin = programs.last(where: { Files.isProgram($0 + "/postgres") }) else {
            throw EngineError(
                "there is no server in /usr/lib/postgresql; apt-get install postgresql")
        }
        let port = "\(setting.port + 1_000)"
        let process = try startPostgreSQL(in: bin, at: port, setting)
        func database(of user: String) -> XMPPDatabase {
            XMPPDatabase(
                process: process,
                ejabberdSettings: "sql_type: pgsql\nsql_server: 127.0.0.1\nsql_port: \(port)",
                ejabberdSchema: "\\i /usr/share/ejabberd/sql/pg.sql", find: "strpos",
                client: [bin + "/psql", "-XAtq", "-v", "ON_ERROR_STOP=1"]
                    + ["-h", "127.0.0.1", "-p", port, "-U", user, "-d", user],
                option: ["-c"], log: setting.directory + "/psql.log")
        }
        let admin = database(of: "postgres")
        do {
            // Another server on this port must not get the statements below.
            let log = setting.directory + "/postgres.log"
            let isReady = Pause.until(60) {
                Files.text(log).contains("ready to accept connections") || !process.isRunning
            }
            guard isReady, process.isRunning else {
                throw EngineError("PostgreSQL is not ready at port \(port): \(Files.text(log))")
            }
            // The port asks for no password, so the superuser, who can run programs, is shut out.
            try admin.run(
                "CREATE ROLE \(name) LOGIN", "CREATE DATABASE \(name) OWNER \(name)",
                "ALTER ROLE postgres NOLOGIN")
        } catch {
            admin.stop()
            throw error
        }
        return database(of: name)
    }

    /// PostgreSQL refuses to run as root, so for root it runs as `nobody`.
    private static func startPostgreSQL(in bin: String, at port: String, _ setting: ChatSetting)
        throws -> ChildProcess
    {
        let data = try Files.makeDirectory(setting.directory + "/postgres")
        let log = setting.directory + "/postgres.log"
        // A change of user clears the signal for the parent's death, so one call must do both.
        var launch = ["--pdeathsig", "QUIT"]
        if geteuid() == 0, let user = getpwnam("nobody")?.pointee {
            chown(data, user.pw_uid, user.pw_gid)
            launch += ["--reuid", "\(user.pw_uid)", "--regid", "\(user.pw_gid)", "--clear-groups"]
        }
        let setpriv = "/usr/bin/setpriv"
        guard (try? ChildProcess.output(setpriv, launch + ["test", "-w", data], log: log)) != nil
        else {
            throw EngineError(
                "PostgreSQL's user cannot reach \(data); choose another place with --directory")
        }
        let creation = ["-U", "postgres", "-A", "trust", "-E", "UTF8", "--no-locale", "--no-sync"]
        _ = try ChildProcess.output(
            setpriv, launch + [bin + "/initdb", "-D", data] + creation, log: log)
        let address = ["-h", "127.0.0.1", "-p", port, "-k", ""]
        return try ChildProcess(
            setpriv, launch + [bin + "/postgres", "-D", data] + address, log: log)
    }
}
