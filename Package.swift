// swift-tools-version: 6.3
import Foundation
import PackageDescription

// The targets stand below by folder. Each group of Sources imports only from those before it:
// see docs/engine/architecture.md. Tools/Tidy fails on any other import.

let optimized: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .treatAllWarnings(as: .error),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    // Only builds for tests check at run time that accesses to a variable do not overlap.
    .unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release)),
    .unsafeFlags(
        ["-enable-testing", "-assert-config", "Debug", "-enforce-exclusivity=checked"],
        .when(traits: ["Testable"])),
]
/// Without the second flag, a release build would check the types of an unoptimized module twice.
let noOptimization = ["-Onone", "-no-emit-module-separately-wmo"]
/// For tests, and for targets with no hot loop: optimizing them takes longer than it saves.
let unoptimized = optimized + [.unsafeFlags(noOptimization)]
/// For large tools whose speed matters to people, but not to their tests.
let unoptimizedInTests = optimized + [.unsafeFlags(noOptimization, .when(traits: ["Testable"]))]

/// A product of another package. SwiftPM fetches a package only if one of these traits is on, so a
/// program on MagpieStore turns off `Chat`, the default. `--traits Testable` turns it off too, and
/// must not name it: SwiftPM passes several traits in a random order, and would compile again.
func product(_ name: String, of package: String) -> Target.Dependency {
    .product(
        name: name, package: package, condition: .when(traits: ["Chat", "PlantedBugs", "Testable"]))
}

let asyncHTTPClient = product("AsyncHTTPClient", of: "async-http-client")
let argumentParser = product("ArgumentParser", of: "swift-argument-parser")
let histogram = product("Histogram", of: "hdrhistogram-swift")
let httpTypes = product("HTTPTypes", of: "swift-http-types")
let nioHTTPTypes = product("NIOHTTPTypes", of: "swift-nio-extras")
let nioHTTPTypesHTTP1 = product("NIOHTTPTypesHTTP1", of: "swift-nio-extras")
let logging = product("Logging", of: "swift-log")
let nioCore = product("NIOCore", of: "swift-nio")
let nioEmbedded = product("NIOEmbedded", of: "swift-nio")
let nioHTTP1 = product("NIOHTTP1", of: "swift-nio")
let nioPosix = product("NIOPosix", of: "swift-nio")
let nioTLS = product("NIOTLS", of: "swift-nio")
let nioSSL = product("NIOSSL", of: "swift-nio-ssl")
let hummingbird = product("Hummingbird", of: "hummingbird")
let hummingbirdCore = product("HummingbirdCore", of: "hummingbird")
let protobuf = product("SwiftProtobuf", of: "swift-protobuf")
let signals = product("UnixSignals", of: "swift-service-lifecycle")
let yams = product("Yams", of: "Yams")

func library(
    _ name: String, _ dependencies: [Target.Dependency] = [], exclude: [String] = [],
    plugins: [Target.PluginUsage] = [],
    settings: [SwiftSetting] = optimized
) -> Target {
    .target(
        name: name, dependencies: dependencies, exclude: exclude, swiftSettings: settings,
        plugins: plugins)
}

func tool(
    _ name: String, _ dependencies: [Target.Dependency] = [], exclude: [String] = [],
    plugins: [Target.PluginUsage] = [], links: [String] = [], settings: [SwiftSetting] = optimized
) -> Target {
    .executableTarget(
        name: name, dependencies: dependencies, exclude: exclude, swiftSettings: settings,
        linkerSettings: links.map { .linkedLibrary($0) }, plugins: plugins)
}

func tests(
    _ name: String, _ dependencies: [Target.Dependency], copies: [String] = []
) -> Target {
    .testTarget(
        name: "\(name)Tests", dependencies: [.byName(name: name)] + dependencies,
        resources: copies.map { .copy($0) }, swiftSettings: unoptimized)
}

/// A folder with the `include` and `lib` of a newer RocksDB than the system's. Tools/bench sets it.
let rocksDB = Context.environment["MAGPIE_ROCKSDB"]

/// Engines to compare with, linked into the benchmarks only where their headers are installed.
let peers = [
    ("CRocksDB", "\(rocksDB ?? "/usr")/include/rocksdb/c.h"),
    ("CLevelDB", "/usr/include/leveldb/c.h"),
]
.filter { FileManager.default.fileExists(atPath: $0.1) }
.map(\.0)

let package = Package(
    name: "magpie",
    products: [
        .executable(name: "magpie", targets: ["magpie"]),
        .executable(name: "magpie-dump", targets: ["MagpieDump"]),
        .executable(name: "magpie-load", targets: ["MagpieLoad"]),
        .executable(name: "magpie-bench", targets: ["MagpieBench"]),
        .executable(name: "magpie-sim", targets: ["MagpieSim"]),
        .executable(name: "magpie-torture", targets: ["MagpieTorture"]),
        .library(name: "MagpieStore", targets: ["MagpieStore"]),
        .library(name: "MagpieClient", targets: ["MagpieClient"]),
        .library(name: "MagpieEncryption", targets: ["MagpieClient", "MagpieEncryption"]),
        .library(name: "MagpieFuzz", type: .static, targets: ["Fuzz"]),
    ],
    traits: [
        .default(enabledTraits: ["Chat"]),
        .trait(
            name: "Chat",
            description: "The other packages, which every product but MagpieStore needs."),
        .trait(
            name: "PlantedBugs",
            description: "Bugs that the simulator must catch; never in a product."),
        .trait(
            name: "Testable",
            description: "A release build that tests can look into, with all assertions."),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-http-types", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
        .package(url: "https://github.com/apple/swift-nio-extras", from: "1.35.2"),
        // SwiftPM passes several traits in a random order, and compiles again when that changes.
        .package(url: "https://github.com/apple/swift-protobuf", from: "1.39.0", traits: []),
        .package(
            url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: []),
        .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift", from: "0.2.0"),
        .package(url: "https://github.com/jpsim/Yams", from: "6.2.2"),
        .package(url: "https://github.com/swift-server/async-http-client", from: "1.37.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    ]
)

/// Adds targets whose own folders lie in `path`.
@MainActor func folder(_ path: String, _ targets: Target...) {
    for target in targets { target.path = "\(path)/\(target.name)" }
    package.targets += targets
}

folder(
    "Sources/Base",
    .systemLibrary(name: "CLZ4"),
    .systemLibrary(name: "CXXHash"),
    .systemLibrary(name: "CCrypto"),
    .systemLibrary(name: "CZlib"),
    .systemLibrary(name: "CZstd"),
    .systemLibrary(name: "CStemmer"),
    .systemLibrary(name: "CLinux"),
    library("Bytes", ["CLZ4", "CXXHash"]),
    library("Platform", ["CLinux", "Bytes"]),
    library("Secrets", ["CCrypto"]),
    library("Encodings"),
    library("Archive", ["CZlib", "Bytes", "Platform", "Encodings"]),
    library("Outbound", ["Bytes", asyncHTTPClient, nioCore, nioHTTP1, nioPosix, nioSSL]))

folder(
    "Sources/Storage",
    library("RecordLog", ["Bytes", "Platform"]),
    library("SortedTable", ["CZstd", "Bytes", "Platform"]),
    library("LSMTree", ["Bytes", "Platform", "RecordLog", "SortedTable"]),
    library("SearchIndex", ["CStemmer", "Bytes", "Platform"]),
    library("Presence", ["Bytes", "ChatModel"]),
    library("BlobStore", ["Bytes", "Platform"]))

folder(
    "Sources/Cluster",
    library("RaftCore", ["Bytes"]),
    library("Replication", ["Bytes", "Platform", "RecordLog", "RaftCore"]),
    library(
        "PeerLink",
        ["Bytes", "Platform", "Secrets", "Replication", logging, nioCore, nioPosix, nioSSL, nioTLS]),
    library("ClusterModel", ["Bytes"]),
    library(
        "ShardStore",
        [
            "Bytes", "Platform", "RecordLog", "SortedTable", "LSMTree", "RaftCore", "Replication",
            "ClusterModel",
        ]),
    library(
        "MagpieStore",
        [
            "Bytes", "Platform", "RecordLog", "LSMTree", "RaftCore", "Replication", "ClusterModel",
            "ShardStore",
        ]))

folder(
    "Sources/Chat",
    library("ChatModel", ["Bytes", "ClusterModel"]),
    library("ChatEngine", ["Bytes", "Secrets", "LSMTree", "ChatModel"]),
    library(
        "ChatSearch",
        [
            "Bytes", "Platform", "LSMTree", "SearchIndex", "RaftCore", "Replication", "ShardStore",
            "ChatModel", "ChatEngine",
        ]),
    library(
        "ChatMedia",
        [
            "Bytes", "Platform", "Secrets", "LSMTree", "BlobStore", "Replication", "ShardStore",
            "ChatModel", "ChatEngine",
        ]),
    library("ChatText", ["Bytes", "Encodings"]),
    library("ChatImport", ["Bytes", "Platform", "Archive", "ChatText"]),
    library("MediaPrivacy"),
    library("Backup", ["Bytes", "Platform", "Secrets", "LSMTree", "ChatModel", "ChatEngine"]),
    library("FanOut", ["ChatModel"]),
    library("Session", ["ChatModel", "FanOut"]))

folder(
    "Sources/FrontEnd",
    library("WebSocketCodec", [nioCore]),
    library("TURN", ["CZlib", "Bytes", "Secrets"]),
    library(
        "WireProtocol", ["Bytes", "Encodings", "ChatModel", protobuf], exclude: ["magpie.proto"],
        // The scanners of frames hold a `Span`.
        settings: optimized + [.enableExperimentalFeature("Lifetimes")]),
    library("Routing", ["ChatModel", "Session", "WireProtocol"]),
    library("RelayLink", ["Bytes", "ChatModel", "FanOut", "Session", "WireProtocol"]),
    library("RelayCache", ["Bytes", "Platform", "ChatModel"]),
    library(
        "SlackAPI",
        [
            "Bytes", "Platform", "Secrets", "Encodings", "Outbound", "ChatModel", "ChatText",
            "Session", "WebSocketCodec", "WireProtocol", "Routing", logging, nioCore, nioHTTP1,
        ], settings: unoptimizedInTests),
    library(
        "Gateway",
        [
            "Bytes", "Platform", "Encodings", "ChatModel", "FanOut", "Session", "WebSocketCodec",
            "WireProtocol", "Routing", "RelayLink", "TURN", httpTypes, hummingbird, hummingbirdCore,
            logging, nioCore, nioHTTP1, nioHTTPTypes, nioHTTPTypesHTTP1, nioPosix,
            nioSSL,
        ]),
    library(
        "Relay",
        [
            "Platform", "Outbound", "ChatModel", "WebSocketCodec", "WireProtocol", "RelayLink",
            "RelayCache", "Gateway", asyncHTTPClient, httpTypes, hummingbirdCore, logging, nioCore,
            nioHTTP1, nioPosix, nioSSL,
        ]),
    library(
        "WebPush",
        [
            "Bytes", "Platform", "Secrets", "Outbound", "ChatModel", "ChatText", "WireProtocol",
            logging, nioCore, nioHTTP1, nioSSL,
        ]),
    library(
        "ACME", ["Platform", "Secrets", "Outbound", asyncHTTPClient, logging, nioCore, nioHTTP1],
        settings: unoptimized))

folder(
    "Sources/Clients",
    library("WebClient", exclude: ["Web"], plugins: ["EmbedWebClient"], settings: unoptimized),
    library(
        "MagpieClient",
        [
            "Bytes", "Platform", "ChatModel", "WebSocketCodec", "WireProtocol", nioCore, nioHTTP1,
            nioPosix, nioSSL,
        ]),
    library("EncryptionCore", ["Bytes", "Platform", "Secrets", "ChatModel"]),
    library(
        "MagpieEncryption",
        ["Bytes", "Platform", "ChatModel", "WireProtocol", "MagpieClient", "EncryptionCore"]))

folder(
    "Sources/Server",
    library(
        "NodeCore",
        [
            "Bytes", "Platform", "Secrets", "RecordLog", "LSMTree", "BlobStore", "RaftCore",
            "Replication", "ShardStore", "ChatModel", "ChatEngine", "ChatSearch", "ChatMedia",
            "Session",
        ]),
    library(
        "NodeDirectory",
        [
            "Bytes", "Platform", "RecordLog", "SortedTable", "LSMTree", "BlobStore", "RaftCore",
            "Replication", "ShardStore", "ChatModel", "ChatEngine", "ChatMedia", "Backup",
            "NodeCore",
        ]),
    library(
        "NodeFeatures",
        [
            "Bytes", "Platform", "Secrets", "Archive", "SortedTable", "LSMTree", "SearchIndex",
            "BlobStore", "RaftCore", "Replication", "ShardStore", "ChatModel", "ChatEngine",
            "ChatSearch", "ChatMedia", "MediaPrivacy", "Backup", "Session", "WireProtocol",
            "Routing", "NodeCore", "NodeDirectory",
        ]),
    library(
        "ClusterControl",
        [
            "Bytes", "Platform", "RecordLog", "LSMTree", "RaftCore", "Replication", "ShardStore",
            "ChatModel", "ChatEngine", "ChatSearch", "ChatMedia", "NodeCore", "NodeDirectory",
        ]),
    library(
        "ChatNode",
        [
            "Bytes", "Platform", "RecordLog", "LSMTree", "Presence", "BlobStore", "RaftCore",
            "Replication", "ShardStore", "ChatModel", "ChatEngine", "ChatSearch", "ChatMedia",
            "FanOut", "Session", "WireProtocol", "Routing", "NodeCore", "NodeDirectory",
            "NodeFeatures", "ClusterControl",
        ]),
    library(
        "MagpieServer",
        [
            "CZlib", "Bytes", "Platform", "Secrets", "Encodings", "Outbound", "RecordLog",
            "LSMTree", "PeerLink",
            "ShardStore", "ChatModel", "ChatSearch", "ChatMedia", "Backup", "Session",
            "WireProtocol", "Routing", "RelayLink", "RelayCache", "SlackAPI", "Gateway", "Relay",
            "WebPush", "ACME", "WebClient",
            "NodeCore", "NodeDirectory", "NodeFeatures", "ClusterControl", "ChatNode",
            asyncHTTPClient, logging, nioCore, nioHTTP1, nioPosix, signals, yams,
        ], settings: unoptimized),
    tool(
        "magpie",
        [
            "Bytes", "Platform", "Secrets", "Encodings", "Outbound", "ChatModel", "ChatMedia",
            "ChatImport",
            "Backup", "WireProtocol", "Gateway", "Relay", "NodeCore", "NodeDirectory",
            "ClusterControl", "MagpieServer", argumentParser, asyncHTTPClient, logging, nioCore,
            nioHTTP1, nioSSL,
        ], links: ["mimalloc"], settings: unoptimized))

folder(
    "Tools",
    tool(
        "MagpieDump",
        [
            "Bytes", "Platform", "RecordLog", "SortedTable", "LSMTree", "SearchIndex", "BlobStore",
            "RaftCore", "Replication", "ShardStore", "MagpieStore", "ChatModel", "ChatEngine",
            "ChatMedia", "NodeCore", "NodeDirectory", argumentParser,
        ], exclude: ["Web"], plugins: ["EmbedWebClient"], settings: unoptimizedInTests),
    tool(
        "MagpieLoad",
        [
            "Bytes", "Platform", "ChatModel", "WireProtocol", "MagpieClient", "MagpieEncryption",
            "SampleText", argumentParser, histogram, nioCore, nioPosix,
        ]),
    library("SampleText", ["Bytes"]),
    tool("MagpieSim", ["Bytes", "Platform", "Simulation", argumentParser]),
    tool(
        "MagpieTorture",
        [
            "Bytes", "Platform", "RecordLog", "LSMTree", "Replication", "ShardStore", "MagpieStore",
            argumentParser,
        ]),
    tool("Tidy"),
    .plugin(name: "EmbedWebClient", capability: .buildTool()))

folder(
    "Benchmarks",
    tool(
        "MagpieBench",
        [
            "Bytes", "Platform", "SortedTable", "LSMTree", "SearchIndex", "Presence", "ShardStore",
            "MagpieStore", "ChatModel", "ChatEngine", "WebSocketCodec", "WireProtocol",
            "Secrets", "MagpieClient", "EncryptionCore", "SampleText", argumentParser, histogram,
            nioCore, nioEmbedded, nioHTTP1, nioPosix, nioSSL,
        ] + peers.map { .byName(name: $0) }, exclude: ["Width/rows.txt"],
        settings: unoptimizedInTests))
for peer in peers { folder("Benchmarks", .systemLibrary(name: peer)) }

folder(
    "Tests/Base",
    tests("Platform", ["Bytes", "SimulatedPlatform", "TestSupport"]),
    tests("Secrets", ["Bytes"]),
    tests("Archive", ["Bytes", "Platform"]),
    tests("Outbound", [asyncHTTPClient, nioCore]))

folder(
    "Tests/Storage",
    tests(
        "RecordLog", ["Bytes", "Platform", "SimulatedPlatform", "TestSupport"], copies: ["Golden"]),
    tests("SortedTable", ["Bytes", "Platform", "TestSupport"], copies: ["Golden"]),
    tests(
        "LSMTree",
        [
            "Bytes", "Platform", "RecordLog", "SortedTable", "SimulatedPlatform", "TestSupport",
            "CAllocationCount",
        ], copies: ["Golden"]),
    tests(
        "SearchIndex", ["Bytes", "Platform", "SimulatedPlatform", "TestSupport"], copies: ["Golden"]
    ),
    tests("Presence", ["Bytes", "ChatModel"]),
    tests(
        "BlobStore", ["Bytes", "Platform", "SimulatedPlatform", "TestSupport"], copies: ["Golden"]))

folder(
    "Tests/Cluster",
    tests("RaftCore", ["Bytes", "TestSupport"], copies: ["Scenarios"]),
    tests(
        "Replication",
        ["Bytes", "Platform", "RecordLog", "RaftCore", "SimulatedPlatform", "TestSupport"],
        copies: ["Golden"]),
    tests(
        "PeerLink",
        ["Bytes", "Secrets", "Replication", "TestSupport", logging, nioCore, nioPosix, nioSSL],
        copies: ["Golden"]),
    tests(
        "ShardStore",
        [
            "Bytes", "Platform", "RecordLog", "LSMTree", "RaftCore", "Replication", "ClusterModel",
            "SimulatedPlatform", "TestSupport",
        ], copies: ["Golden"]),
    tests(
        "MagpieStore",
        [
            "Bytes", "Platform", "RecordLog", "LSMTree", "Replication", "ShardStore",
            "SimulatedPlatform", "TestSupport",
        ], copies: ["Golden"]))

folder(
    "Tests/Chat",
    tests("ChatModel", ["Bytes", "TestSupport", "Fuzz"], copies: ["Golden"]),
    tests(
        "ChatEngine",
        [
            "Bytes", "Platform", "LSMTree", "ChatModel", "TestSupport", "Simulation", "Fuzz",
            "CAllocationCount",
        ], copies: ["Golden"]),
    tests("ChatSearch", ["Bytes", "Replication", "ChatModel"]),
    tests("ChatText", ["Bytes", "Fuzz"]),
    tests(
        "ChatImport", ["Bytes", "Archive", "ChatText", "TestSupport", "Fuzz"], copies: ["Golden"]),
    tests("MediaPrivacy", ["Bytes", "Fuzz"]),
    tests(
        "Backup",
        [
            "Bytes", "Platform", "Secrets", "LSMTree", "ChatModel", "ChatEngine", "TestSupport",
            "Simulation", "Fuzz",
        ], copies: ["Golden"]),
    tests("FanOut", ["Bytes", "ChatModel"]),
    tests("Session", ["Bytes", "ChatModel", "FanOut"]))

folder(
    "Tests/FrontEnd",
    tests("WebSocketCodec", ["Bytes", nioCore]),
    tests("TURN", ["Bytes", "Fuzz", "CAllocationCount"]),
    tests("WireProtocol", ["Bytes", "ChatModel", "FanOut", "RelayLink", "Fuzz", protobuf]),
    tests("RelayLink", ["Bytes", "ChatModel", "FanOut", "Session"]),
    tests("RelayCache", ["Bytes", "Platform", "ChatModel", "Simulation"]),
    tests(
        "Gateway",
        [
            "Bytes", "Secrets", "ChatModel", "FanOut", "Session", "WebSocketCodec", "WireProtocol",
            "Routing", "MagpieServer", logging, nioCore, nioHTTP1, nioPosix, nioSSL,
        ]),
    tests(
        "ACME", ["CCrypto", "Bytes", "Platform", "Secrets", logging, nioCore, nioHTTP1, nioPosix]))

folder(
    "Tests/Clients",
    tests(
        "MagpieClient",
        [
            "Bytes", "Platform", "Secrets", "ChatModel", "WebSocketCodec", "WireProtocol",
            "TestSupport", "Simulation", "Fuzz", nioCore, nioHTTP1, nioPosix, nioSSL,
        ], copies: ["Golden"]),
    tests(
        "MagpieEncryption",
        ["Bytes", "Platform", "Secrets", "ChatModel", "MagpieClient", "EncryptionCore", "Fuzz"],
        copies: ["Vectors"]))

folder(
    "Tests/Server",
    tests("ClusterControl", ["Bytes", "Replication", "ShardStore", "ChatModel", "TestSupport"]),
    tests(
        "ChatNode",
        [
            "Bytes", "Platform", "Secrets", "LSMTree", "SearchIndex", "BlobStore", "RaftCore",
            "Replication", "ShardStore", "ChatModel", "ChatEngine", "ChatSearch", "ChatMedia",
            "FanOut", "Session", "NodeCore", "NodeDirectory", "NodeFeatures", "ClusterControl",
            "WebSocketCodec", "WireProtocol", "Routing", "Gateway", "TestSupport", "Simulation",
            "Fuzz",
            "CAllocationCount", logging, nioCore, nioEmbedded,
        ], copies: ["Golden"]),
    tests(
        "MagpieServer",
        [
            "Bytes", "Platform", "Secrets", "RecordLog", "LSMTree", "ShardStore", "ChatModel",
            "ChatSearch", "ChatMedia", "Session", "WireProtocol", "Routing", "Gateway",
            "MagpieClient",
            "NodeCore", "NodeFeatures", "ClusterControl", "ChatNode", logging, nioCore, nioPosix,
        ]),
    tests(
        "MagpieDump",
        [
            "Bytes", "Platform", "RecordLog", "SortedTable", "LSMTree", "SearchIndex", "BlobStore",
            "RaftCore", "Replication", "ShardStore", "MagpieStore", "ChatModel", "ChatEngine",
            "SimulatedPlatform", "TestSupport", "Simulation", argumentParser,
        ], copies: ["Golden"]))

folder(
    "Tests/Support",
    .target(name: "CAllocationCount"),
    library("SimulatedPlatform", ["Bytes", "Platform"]),
    library("TestSupport", ["Bytes", "Platform", "LSMTree", "ClusterModel", "SimulatedPlatform"]),
    library(
        "Simulation",
        [
            "Bytes", "Platform", "Secrets", "RecordLog", "LSMTree", "BlobStore", "RaftCore",
            "Replication", "ShardStore", "ChatModel", "ChatEngine", "ChatSearch", "ChatMedia",
            "Backup", "FanOut", "Session", "WireProtocol", "Routing", "RelayLink", "RelayCache",
            "NodeCore", "NodeDirectory", "NodeFeatures", "ClusterControl", "ChatNode",
            "SimulatedPlatform",
        ]),
    library(
        "Fuzz",
        [
            "Bytes", "Platform", "Encodings", "Archive", "RecordLog", "SortedTable", "LSMTree",
            "SearchIndex",
            "BlobStore", "RaftCore", "Replication", "ShardStore", "MagpieStore", "ChatModel",
            "ChatEngine", "ChatSearch", "ChatMedia", "ChatText", "ChatImport", "MediaPrivacy",
            "Backup", "FanOut", "Session", "WireProtocol", "RelayLink", "EncryptionCore",
            "CZlib", "Secrets", "TURN", "NodeCore", "TestSupport",
        ]),
    // These tests name MagpieSim and MagpieLoad only so that building the tests makes every
    // program but `magpie`, whose mimalloc would meet the `malloc` of CAllocationCount.
    tests(
        "Simulation", ["Bytes", "Platform", "Replication", "ChatModel", "MagpieLoad", "MagpieSim"]),
    tests("Fuzz", ["Bytes", "SimulatedPlatform", "TestSupport"]),
    tests("MagpieTorture", ["Bytes", "LSMTree"]),
    tests("SampleText", ["Bytes"]),
    tests("Tidy", []),
    tests(
        "MagpieBench",
        [
            "Bytes", "SearchIndex", "ChatModel", "WebSocketCodec", "WireProtocol", nioCore,
            nioEmbedded,
        ]))

// SwiftPM links all tests into one program, so `Tools/test storage` removes the others. PeerLink
// is the network between replicas, and would bring SwiftNIO and BoringSSL along.
if Context.environment["MAGPIE_TESTS"] == "storage" {
    package.targets.removeAll { target in
        let isEngine = ["Tests/Storage/", "Tests/Cluster/"].contains {
            target.path == $0 + target.name
        }
        return target.isTest && (!isEngine || target.name == "PeerLinkTests")
    }
}

if let rocksDB {
    // The program names RocksDB's C++ library itself. Otherwise Swift's runtime would load the
    // system's first, which is too old.
    let lib = "\(rocksDB)/lib"
    let links = ["-rpath", lib, "\(lib)/libstdc++.so.6"].flatMap { ["-Xlinker", $0] }
    for target in package.targets where target.name.hasPrefix("MagpieBench") {
        target.swiftSettings?.append(.unsafeFlags(["-Xcc", "-I\(rocksDB)/include"]))
        target.linkerSettings?.append(.unsafeFlags(["-L", lib] + links))
    }
}
