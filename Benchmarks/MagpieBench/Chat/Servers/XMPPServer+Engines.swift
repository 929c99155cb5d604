import Foundation

// The settings of the two servers. Each loads only what the measurement needs, and nothing that
// throttles. Accounts are written into its storage, with passwords that cost nothing to check.
// Rooms do not broadcast presence: 1,000 members would send each other a million stanzas first.
extension XMPPServer {
    /// Takes over the database, and stops it even if ejabberd does not start.
    static func ejabberd(on database: XMPPDatabase, _ setting: ChatSetting) throws -> XMPPServer {
        do {
            return try startEjabberd(on: database, setting)
        } catch {
            database.stop()
            throw error
        }
    }

    /// Started with `erl`, because `ejabberdctl` changes the user and leaves `epmd` running.
    private static func startEjabberd(on database: XMPPDatabase, _ setting: ChatSetting) throws
        -> XMPPServer
    {
        let root = setting.directory
        let archive = Archive(database: database, table: "archive", column: "xml")
        try database.run(
            database.ejabberdSchema,
            """
            INSERT INTO users (username, password) SELECT 'user' || value, '\(XMPPLink.password)'
            FROM generate_series(0, \(setting.scene.people - 1)) AS value
            """)
        try Files.write(
            ejabberdConfiguration(setting, database), to: "\(root)/ejabberd.yml")
        let assignment = Files.lines("/usr/sbin/ejabberdctl").first { $0.hasPrefix("ERL_LIBS=") }
        guard let libraries = assignment?.split(separator: "'").last else {
            throw EngineError("/usr/sbin/ejabberdctl does not say where ejabberd is")
        }
        let environment = [
            "ERL_LIBS": String(libraries), "ERL_CRASH_DUMP_BYTES": "0",
            "EJABBERD_CONFIG_PATH": "\(root)/ejabberd.yml",
            "EJABBERD_LOG_PATH": "\(root)/ejabberd.log",
            "CONTRIB_MODULES_PATH": "\(root)/modules",
        ]
        // Idle schedulers would spin, which would count as processor time.
        let noSpinning = ["+sbwt", "none", "+sbwtdcpu", "none", "+sbwtdio", "none"]
        let arguments =
            noSpinning + environment.flatMap { ["-env", $0, $1] }
            + ["-noinput", "-mnesia", "dir", "\"\(root)/spool\"", "-s", "ejabberd"]
        return try XMPPServer("/usr/bin/erl", arguments, archive: archive, setting)
    }

    private static func ejabberdConfiguration(_ setting: ChatSetting, _ database: XMPPDatabase)
        -> String
    {
        """
        hosts: [\(XMPPLink.host)]
        loglevel: warning
        acme: {auto: false}
        s2s_access: none
        listen:
          - port: \(setting.port)
            ip: 127.0.0.1
            module: ejabberd_c2s
            shaper: none
            backlog: 1024
            max_fsm_queue: 1000000
        max_fsm_queue: 1000000
        shaper_rules: {max_user_sessions: infinity}
        cache_size: \(setting.scene.kind == .day ? "infinity" : "1000")
        auth_method: sql
        auth_password_format: plain
        default_db: sql
        \(database.ejabberdSettings)
        modules:
          mod_roster: {}
          mod_ping: {}
          mod_mam: {default: always}
          mod_muc:
            host: \(XMPPLink.rooms)
            max_users: 100000
            default_room_options:
              mam: true
              persistent: true
              max_users: 100000
              presence_broadcast: [moderator]

        """
    }

    static func prosody(_ setting: ChatSetting) throws -> XMPPServer {
        let root = setting.directory
        let archive = Archive(
            database: try .sqlite(setting), table: "prosodyarchive", column: "value")
        let accounts = try Files.makeDirectory("\(root)/\(XMPPLink.host)/accounts")
        let account = "\(root)/account.dat"
        try Files.write(#"return { password = "\#(XMPPLink.password)" }"#, to: account)
        for person in 0..<setting.scene.people {
            try FileManager.default.createSymbolicLink(
                atPath: "\(accounts)/user\(person).dat", withDestinationPath: account)
        }
        let file = "\(root)/prosody.cfg.lua"
        try Files.write(prosodyConfiguration(setting), to: file)
        return try XMPPServer(
            "/usr/bin/prosody", ["--config", file, "-F"], archive: archive, setting)
    }

    private static func prosodyConfiguration(_ setting: ChatSetting) -> String {
        // Prosody's own setting saves memory, and Lua's saves processor time.
        let collector = setting.scene.kind == .idle ? "{}" : "{ threshold = 200, speed = 100 }"
        return """
            data_path = "\(setting.directory)"
            certificates = "\(setting.directory)"
            run_as_root = true
            log = { warn = "*console" }
            interfaces = { "127.0.0.1" }
            c2s_ports = { \(setting.port) }
            network_settings = { nagle = false, tcp_backlog = 1024 }
            modules_enabled = { "roster", "saslauth", "mam", "ping" }
            modules_disabled = { "s2s", "s2s_auth_certs", "offline" }
            c2s_require_encryption = false
            allow_unencrypted_plain_auth = true
            authentication = "internal_plain"
            storage = { archive = "sql", muc_log = "sql" }
            sql = { driver = "SQLite3", database = "\(XMPPDatabase.sqlitePath(setting))" }
            default_archive_policy = true
            archive_expires_after = "never"
            max_archive_query_results = \(DayClient.pageSize)
            storage_archive_item_limit_cache_size = 100000
            gc = \(collector)

            VirtualHost "\(XMPPLink.host)"

            Component "\(XMPPLink.rooms)" "muc"
            modules_enabled = { "muc_mam" }
            muc_log_all_rooms = true
            muc_log_expires_after = "never"
            muc_occupant_id = false
            muc_room_cache_size = 100000
            muc_room_locking = false
            muc_room_default_persistent = true
            muc_room_default_presence_broadcast = { moderator = true }

            """
    }
}
