/// The house: who may look into whom. A target's file may import only what its row names, the
/// standard library, and `Bytes`, which is open to all. Rank order is import order.
enum House {
    /// One target's row.
    struct Room {
        let rank: Int
        let house: Set<String>
        let outside: Set<String>
    }

    private static func room(
        _ rank: Int, _ house: Set<String> = [], _ outside: Set<String> = []
    ) -> Room {
        Room(rank: rank, house: house, outside: outside)
    }

    /// Modules of the toolchain that any target may import.
    static let standard: Set<String> = ["Swift", "Synchronization"]

    /// The table, by rank.
    static let rooms: [String: Room] = [
        "Bytes": room(0, [], ["CLZ4", "CXXHash"]),
        "Platform": room(0, [], ["CLinux", "Glibc"]),
        "RaftCore": room(0),
        "Archive": room(1, ["Platform"], ["CZlib"]),
        "BlobStore": room(1, ["Platform"]),
        "ChatModel": room(1),
        "ChatText": room(1),
        "MediaPrivacy": room(1),
        "Outbound": room(
            1, [],
            [
                "AsyncHTTPClient", "FoundationEssentials", "Glibc", "NIOCore", "NIOHTTP1",
                "NIOPosix", "NIOSSL",
            ]),
        "RecordLog": room(1, ["Platform"]),
        "Secrets": room(1, [], ["CCrypto"]),
        "SortedTable": room(1, ["Platform"]),
        "ChatImport": room(2, ["Platform", "Archive", "ChatText"], ["Foundation"]),
        "EncryptionCore": room(2, ["Platform", "ChatModel", "Secrets"], ["FoundationEssentials"]),
        "FanOut": room(2, ["ChatModel"]),
        "LSMTree": room(2, ["Platform", "RecordLog", "SortedTable"]),
        "Presence": room(2, ["ChatModel"]),
        "RelayCache": room(2, ["Platform", "ChatModel"]),
        "Replication": room(2, ["Platform", "RaftCore", "RecordLog"]),
        "SearchIndex": room(2, ["Platform"]),
        "WebSocketCodec": room(2, [], ["NIOCore"]),
        "WireProtocol": room(2, ["ChatModel"], ["FoundationEssentials", "SwiftProtobuf"]),
        "ChatEngine": room(3, ["ChatModel", "Secrets", "LSMTree"]),
        "Session": room(3, ["ChatModel", "FanOut"]),
        "ShardStore": room(
            3, ["Platform", "RaftCore", "ChatModel", "RecordLog", "LSMTree", "Replication"]),
        "WebPush": room(
            3, ["Platform", "ChatModel", "ChatText", "Outbound", "Secrets", "WireProtocol"],
            ["Logging", "NIOCore", "NIOHTTP1", "NIOSSL"]),
        "ACME": room(
            4, ["Platform", "Secrets", "Outbound"],
            ["AsyncHTTPClient", "Foundation", "Logging", "NIOCore", "NIOHTTP1"]),
        "Backup": room(4, ["Platform", "ChatModel", "Secrets", "LSMTree", "ChatEngine"]),
        "ChatMedia": room(
            4,
            [
                "Platform", "BlobStore", "ChatModel", "Secrets", "LSMTree", "Replication",
                "ChatEngine", "ShardStore",
            ]),
        "ChatSearch": room(
            4,
            [
                "Platform", "RaftCore", "ChatModel", "LSMTree", "Replication", "SearchIndex",
                "ChatEngine", "ShardStore",
            ]),
        "RelayLink": room(4, ["ChatModel", "FanOut", "WireProtocol", "Session"]),
        "SlackAPI": room(
            4,
            [
                "Platform", "ChatModel", "ChatText", "Secrets", "Outbound", "WebSocketCodec",
                "Session",
            ],
            ["FoundationEssentials", "Logging", "NIOCore", "NIOHTTP1"]),
        "Gateway": room(
            5,
            [
                "RelayLink", "Platform", "ChatModel", "FanOut", "WebSocketCodec", "WireProtocol",
                "Session", "ChatText", "SlackAPI",
            ],
            [
                "FoundationEssentials", "HTTPTypes", "Hummingbird", "HummingbirdCore", "Logging",
                "NIOCore", "NIOHTTP1",
                "NIOHTTPTypes", "NIOHTTPTypesHTTP1", "NIOPosix", "NIOSSL", "ServiceLifecycle",
            ]),
        "PeerLink": room(
            4, ["Platform", "Replication"], ["Logging", "NIOCore", "NIOPosix", "NIOSSL"]),
        "ChatNode": room(
            5,
            [
                "Platform", "RaftCore", "BlobStore", "ChatModel", "RecordLog", "Secrets", "FanOut",
                "LSMTree", "Presence", "Replication", "SearchIndex", "ChatEngine", "Session",
                "ShardStore", "ChatSearch", "ChatMedia", "MediaPrivacy", "Archive", "Backup",
                "SortedTable",
            ]),
        "MagpieClient": room(
            5, ["Platform", "ChatModel", "WebSocketCodec", "WireProtocol"],
            ["NIOCore", "NIOHTTP1", "NIOPosix", "NIOSSL"]),
        "MagpieEncryption": room(
            6, ["Platform", "ChatModel", "EncryptionCore", "WireProtocol", "MagpieClient"]),
        "Relay": room(
            6,
            [
                "Platform", "ChatModel", "WebSocketCodec", "WireProtocol", "RelayCache",
                "RelayLink", "Gateway", "Outbound",
            ],
            [
                "AsyncHTTPClient", "FoundationEssentials", "HTTPTypes", "HummingbirdCore",
                "Logging", "NIOCore", "NIOHTTP1", "NIOPosix", "NIOSSL",
            ]),
        "MagpieServer": room(
            7,
            [
                "Platform", "ChatModel", "RecordLog", "Secrets", "LSMTree", "Session", "ShardStore",
                "Outbound", "ACME", "ChatSearch", "ChatMedia", "Gateway", "PeerLink", "ChatNode",
                "WebPush", "Backup", "Relay", "RelayCache", "RelayLink", "SlackAPI",
            ],
            [
                "AsyncHTTPClient", "CZlib", "Foundation", "Logging", "NIOCore",
                "NIOHTTP1", "NIOPosix", "ServiceLifecycle", "UnixSignals", "Yams",
            ]),
        "MagpieBench": room(
            8,
            [
                "Platform", "RaftCore", "ChatModel", "SortedTable", "LSMTree", "SearchIndex",
                "WebSocketCodec", "WireProtocol", "ChatEngine", "ShardStore", "MagpieClient",
                "Presence",
            ],
            [
                "ArgumentParser", "CLevelDB", "CRocksDB", "Foundation", "Glibc", "Histogram",
                "NIOCore", "NIOPosix",
            ]),
        "MagpieDump": room(
            8,
            [
                "Platform", "RaftCore", "ChatModel", "RecordLog", "SortedTable", "LSMTree",
                "BlobStore", "Replication", "SearchIndex", "ChatEngine", "ShardStore",
            ], ["ArgumentParser", "Glibc"]),
        "MagpieLoad": room(
            8, ["Platform", "ChatModel", "WireProtocol", "MagpieClient", "MagpieEncryption"],
            ["ArgumentParser", "Foundation", "Histogram", "NIOCore", "NIOPosix"]),
        "MagpieSim": room(8, ["Platform"], ["ArgumentParser", "Foundation", "Simulation"]),
        "MagpieTorture": room(
            8,
            [
                "Platform", "RaftCore", "ChatModel", "RecordLog", "LSMTree", "Replication",
                "ShardStore",
            ], ["ArgumentParser", "Foundation", "Glibc"]),
        "magpie": room(
            8,
            [
                "Platform", "ChatModel", "ChatImport", "Secrets", "Backup", "ChatNode",
                "ChatMedia", "Gateway", "WireProtocol", "MagpieServer", "Relay", "Outbound",
            ],
            [
                "ArgumentParser", "AsyncHTTPClient", "Foundation", "Logging", "NIOCore", "NIOHTTP1",
                "NIOSSL",
            ]),
    ]

    /// What `module` may not be imported for, or nil when `target` may import it.
    static func objection(to module: String, in target: String) -> String? {
        guard let room = rooms[target] else {
            return "target \(target) has no row in the import table (Tools/Tidy/House.swift)"
        }
        if standard.contains(module) || module == "Bytes" || room.outside.contains(module)
            || room.house.contains(module)
        {
            return nil
        }
        if let other = rooms[module], other.rank >= room.rank {
            return
                "\(target) (rank \(room.rank)) may not look up into \(module) (rank \(other.rank))"
        }
        return "\(target)'s row does not name \(module)"
    }
}
