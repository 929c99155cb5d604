/// Which modules each target may import.
enum House {
    /// The rules of old levels, and the migrations of their rows.
    static let oldData: String = "Sources/Chat/ChatEngine/OldData"

    /// The folders of `Sources`. A target imports only from its own group and from earlier ones, so
    /// the stores and their replication know nothing of the chat.
    static let groups: [String] = [
        "Base", "Storage", "Cluster", "Chat", "FrontEnd", "Clients", "Server",
    ]

    /// The presence store is keyed by the chat's identifiers of users.
    static let upwardImports: [String: String] = ["Presence": "ChatModel"]

    /// Any target may import these.
    static let common: Set<String> = ["Swift", "Synchronization", "Bytes"]

    /// All other imports, by target.
    static let imports: [String: Set<String>] = [
        // Base
        "Bytes": ["CLZ4", "CXXHash"],
        "Platform": ["CLinux", "Glibc"],
        "Secrets": ["CCrypto", "FoundationEssentials"],
        "Encodings": ["Foundation"],
        "Archive": ["FoundationEssentials", "Encodings", "Platform", "CZlib"],
        "Outbound": [
            "AsyncHTTPClient", "FoundationEssentials", "Glibc", "NIOCore", "NIOHTTP1", "NIOPosix",
            "NIOSSL",
        ],
        // Storage
        "RecordLog": ["Platform"],
        "SortedTable": ["Platform", "CZstd"],
        "LSMTree": ["Platform", "RecordLog", "SortedTable"],
        "SearchIndex": ["Platform", "CStemmer"],
        "Presence": ["ChatModel"],
        "BlobStore": ["Platform"],
        // Cluster
        "RaftCore": [],
        "Replication": ["Platform", "RecordLog", "RaftCore"],
        "PeerLink": [
            "Platform", "Secrets", "Replication", "Logging", "NIOCore", "NIOPosix", "NIOSSL",
            "NIOTLS",
        ],
        "ClusterModel": [],
        "ShardStore": [
            "Platform", "RecordLog", "SortedTable", "LSMTree", "RaftCore", "Replication",
            "ClusterModel",
        ],
        "MagpieStore": [
            "Platform", "RecordLog", "LSMTree", "RaftCore", "Replication", "ClusterModel",
            "ShardStore", "FoundationEssentials",
        ],
        // Chat
        "ChatModel": ["ClusterModel", "FoundationEssentials"],
        "ChatEngine": ["Secrets", "LSMTree", "ChatModel"],
        "ChatSearch": [
            "Platform", "LSMTree", "SearchIndex", "RaftCore", "Replication", "ShardStore",
            "ChatModel", "ChatEngine",
        ],
        "ChatMedia": [
            "Platform", "Secrets", "LSMTree", "BlobStore", "Replication", "ShardStore", "ChatModel",
            "ChatEngine",
        ],
        "ChatText": ["Encodings"],
        "ChatImport": ["Platform", "Archive", "ChatText", "Foundation"],
        "MediaPrivacy": [],
        "Backup": ["Platform", "Secrets", "LSMTree", "ChatModel", "ChatEngine"],
        "FanOut": ["ChatModel"],
        "Session": ["ChatModel", "FanOut"],
        // FrontEnd
        "WebSocketCodec": ["FoundationEssentials", "NIOCore"],
        "TURN": ["CZlib", "Secrets"],
        "WireProtocol": [
            "Encodings", "ChatModel", "Foundation", "FoundationEssentials", "SwiftProtobuf",
        ],
        "Routing": ["ChatModel", "Session", "WireProtocol"],
        "RelayLink": ["ChatModel", "FanOut", "Session", "WireProtocol"],
        "RelayCache": ["Platform", "ChatModel"],
        "SlackAPI": [
            "Encodings", "Platform", "Secrets", "Outbound", "ChatModel", "ChatText", "Session",
            "WebSocketCodec", "WireProtocol", "Routing", "Logging",
            "NIOCore", "NIOHTTP1",
        ],
        "Gateway": [
            "Encodings", "Platform", "ChatModel", "FanOut", "Session", "WebSocketCodec",
            "WireProtocol", "Routing", "RelayLink", "TURN", "FoundationEssentials", "Glibc",
            "HTTPTypes", "Hummingbird", "HummingbirdCore", "Logging", "NIOCore", "NIOHTTP1",
            "NIOHTTPTypes", "NIOHTTPTypesHTTP1", "NIOPosix", "NIOSSL",
        ],
        "Relay": [
            "Platform", "Outbound", "ChatModel", "WebSocketCodec", "WireProtocol", "RelayLink",
            "RelayCache", "Gateway", "AsyncHTTPClient", "FoundationEssentials", "HTTPTypes",
            "HummingbirdCore", "Logging", "NIOCore", "NIOHTTP1", "NIOPosix", "NIOSSL",
        ],
        "WebPush": [
            "Platform", "Secrets", "Outbound", "ChatModel", "ChatText", "WireProtocol", "Logging",
            "NIOCore", "NIOHTTP1", "NIOSSL",
        ],
        "ACME": [
            "Platform", "Secrets", "Outbound", "AsyncHTTPClient", "Foundation", "Logging",
            "NIOCore", "NIOHTTP1",
        ],
        // Clients
        "WebClient": ["FoundationEssentials"],
        "MagpieClient": [
            "Platform", "ChatModel", "WebSocketCodec", "WireProtocol", "NIOCore", "NIOHTTP1",
            "NIOPosix", "NIOSSL",
        ],
        "EncryptionCore": ["Platform", "Secrets", "ChatModel", "FoundationEssentials"],
        "MagpieEncryption": [
            "Platform", "ChatModel", "WireProtocol", "MagpieClient", "EncryptionCore",
        ],
        // Server
        "NodeCore": [
            "Platform", "Secrets", "RecordLog", "LSMTree", "BlobStore", "RaftCore", "Replication",
            "ShardStore", "ChatModel", "ChatEngine", "ChatSearch", "ChatMedia", "Session",
        ],
        "NodeDirectory": [
            "Platform", "RecordLog", "SortedTable", "LSMTree", "BlobStore", "RaftCore",
            "Replication", "ShardStore", "ChatModel", "ChatEngine", "ChatMedia", "Backup",
            "NodeCore",
        ],
        "NodeFeatures": [
            "Platform", "Secrets", "Archive", "SortedTable", "LSMTree", "SearchIndex", "BlobStore",
            "RaftCore", "Replication", "ShardStore", "ChatModel", "ChatEngine", "ChatSearch",
            "ChatMedia", "MediaPrivacy", "Backup", "Session", "WireProtocol", "Routing", "NodeCore",
            "NodeDirectory",
        ],
        "ClusterControl": [
            "Platform", "RecordLog", "LSMTree", "RaftCore", "Replication", "ShardStore",
            "ChatModel", "ChatEngine", "ChatSearch", "ChatMedia", "NodeCore", "NodeDirectory",
        ],
        "ChatNode": [
            "Platform", "RecordLog", "LSMTree", "Presence", "BlobStore", "RaftCore", "Replication",
            "ShardStore", "ChatModel", "ChatEngine", "ChatSearch", "ChatMedia", "FanOut", "Session",
            "WireProtocol", "Routing", "NodeCore", "NodeDirectory", "NodeFeatures",
            "ClusterControl",
        ],
        "MagpieServer": [
            "Encodings", "Platform", "Secrets", "Outbound", "RecordLog", "LSMTree", "PeerLink",
            "ShardStore",
            "ChatModel", "ChatSearch", "ChatMedia", "Backup", "Session", "WireProtocol", "Routing",
            "RelayLink", "RelayCache",
            "SlackAPI", "Gateway", "Relay", "WebPush", "ACME", "WebClient", "NodeCore",
            "NodeDirectory", "NodeFeatures", "ClusterControl", "ChatNode", "AsyncHTTPClient",
            "CZlib", "Foundation", "Logging", "NIOCore", "NIOHTTP1", "NIOPosix",
            "UnixSignals", "Yams",
        ],
        "magpie": [
            "Encodings", "Platform", "Secrets", "Outbound", "ChatModel", "ChatMedia", "ChatImport",
            "Backup",
            "WireProtocol", "Gateway", "Relay", "NodeCore", "NodeDirectory", "ClusterControl",
            "MagpieServer", "ArgumentParser", "AsyncHTTPClient", "Foundation", "Logging", "NIOCore",
            "NIOHTTP1", "NIOSSL",
        ],
        // Tools and Benchmarks
        "MagpieDump": [
            "Platform", "RecordLog", "SortedTable", "LSMTree", "SearchIndex", "BlobStore",
            "RaftCore", "Replication", "ShardStore", "MagpieStore", "ChatModel", "ChatEngine",
            "ChatMedia", "NodeCore", "NodeDirectory", "ArgumentParser", "FoundationEssentials",
            "Glibc",
        ],
        "MagpieLoad": [
            "Platform", "ChatModel", "WireProtocol", "MagpieClient", "MagpieEncryption",
            "ArgumentParser", "Foundation", "Histogram", "NIOCore", "NIOPosix", "SampleText",
        ],
        "SampleText": [],
        "MagpieSim": ["Platform", "ArgumentParser", "Foundation", "Simulation"],
        "MagpieTorture": [
            "Platform", "RecordLog", "LSMTree", "Replication", "ShardStore", "MagpieStore",
            "ArgumentParser", "Foundation", "Glibc",
        ],
        "MagpieBench": [
            "Platform", "SortedTable", "LSMTree", "SearchIndex", "Presence", "ShardStore",
            "MagpieStore", "ChatModel", "ChatEngine", "WebSocketCodec", "WireProtocol",
            "MagpieClient", "ArgumentParser", "CLevelDB", "CRocksDB", "Foundation", "Glibc",
            "Histogram", "NIOCore", "NIOEmbedded", "NIOPosix", "NIOSSL", "SampleText",
            "Secrets", "EncryptionCore", "NIOHTTP1",
        ],
    ]

    /// Why `target` may not import `module`, or nil if it may.
    static func objection(to module: String, in target: String) -> String? {
        guard let allowed = imports[target] else {
            return "target \(target) has no row in the import table (Tools/Tidy/House.swift)"
        }
        if common.contains(module) || allowed.contains(module) { return nil }
        return "\(target)'s row does not name \(module)"
    }
}
