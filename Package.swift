// swift-tools-version: 6.3
import Foundation
import PackageDescription

// The house. Rank order is import order: see docs/ARCHITECTURE.md. Tools/Tidy holds the table and
// fails on any import that a row does not name.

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

let asyncHTTPClient = Target.Dependency.product(
    name: "AsyncHTTPClient", package: "async-http-client")
let argumentParser = Target.Dependency.product(
    name: "ArgumentParser", package: "swift-argument-parser")
let histogram = Target.Dependency.product(name: "Histogram", package: "hdrhistogram-swift")
let httpTypes = Target.Dependency.product(name: "HTTPTypes", package: "swift-http-types")
let nioHTTPTypes = Target.Dependency.product(name: "NIOHTTPTypes", package: "swift-nio-extras")
let nioHTTPTypesHTTP1 = Target.Dependency.product(
    name: "NIOHTTPTypesHTTP1", package: "swift-nio-extras")
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let nioCore = Target.Dependency.product(name: "NIOCore", package: "swift-nio")
let nioEmbedded = Target.Dependency.product(name: "NIOEmbedded", package: "swift-nio")
let nioHTTP1 = Target.Dependency.product(name: "NIOHTTP1", package: "swift-nio")
let nioPosix = Target.Dependency.product(name: "NIOPosix", package: "swift-nio")
let nioSSL = Target.Dependency.product(name: "NIOSSL", package: "swift-nio-ssl")
let hummingbird = Target.Dependency.product(name: "Hummingbird", package: "hummingbird")
let hummingbirdCore = Target.Dependency.product(name: "HummingbirdCore", package: "hummingbird")
let protobuf = Target.Dependency.product(name: "SwiftProtobuf", package: "swift-protobuf")
let signals = Target.Dependency.product(
    name: "UnixSignals", package: "swift-service-lifecycle")
let lifecycle = Target.Dependency.product(
    name: "ServiceLifecycle", package: "swift-service-lifecycle")
let yams = Target.Dependency.product(name: "Yams", package: "Yams")

func library(
    _ name: String, _ dependencies: [Target.Dependency] = [], path: String? = nil,
    exclude: [String] = [], plugins: [Target.PluginUsage] = [],
    settings: [SwiftSetting] = optimized
) -> Target {
    .target(
        name: name, dependencies: dependencies, path: path, exclude: exclude,
        swiftSettings: settings, plugins: plugins)
}

func tool(
    _ name: String, _ dependencies: [Target.Dependency], path: String, links: [String] = [],
    settings: [SwiftSetting] = optimized
) -> Target {
    .executableTarget(
        name: name, dependencies: dependencies, path: path, swiftSettings: settings,
        linkerSettings: links.map { .linkedLibrary($0) })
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
        .library(name: "MagpieClient", targets: ["MagpieClient"]),
        .library(name: "MagpieEncryption", targets: ["MagpieClient", "MagpieEncryption"]),
        .library(name: "MagpieFuzz", type: .static, targets: ["Fuzz"]),
    ],
    traits: [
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
    ],
    targets: [
        // System libraries
        .systemLibrary(name: "CLZ4"),
        .systemLibrary(name: "CXXHash"),
        .systemLibrary(name: "CCrypto"),
        .systemLibrary(name: "CZlib"),
        .systemLibrary(name: "CLinux"),

        // Rank 0
        library("Bytes", ["CLZ4", "CXXHash"]),
        library("Platform", ["Bytes", "CLinux"]),
        library("RaftCore", ["Bytes"]),
        // Rank 1
        library("ChatModel", ["Bytes"]),
        library("Archive", ["Bytes", "Platform", "CZlib"]),
        library("ChatText", ["Bytes"]),
        library("MediaPrivacy"),
        library("Secrets", ["Bytes", "CCrypto"]),
        library("RecordLog", ["Bytes", "Platform"]),
        library("SortedTable", ["Bytes", "Platform"]),
        library("BlobStore", ["Bytes", "Platform"]),
        library("Outbound", ["Bytes", asyncHTTPClient, nioCore, nioHTTP1, nioPosix, nioSSL]),
        // Rank 2
        library("LSMTree", ["Bytes", "Platform", "RecordLog", "SortedTable"]),
        library("Replication", ["Bytes", "Platform", "RecordLog", "RaftCore"]),
        library("SearchIndex", ["Bytes", "Platform"]),
        library("Presence", ["Bytes", "ChatModel"]),
        library("RelayCache", ["Bytes", "Platform", "ChatModel"]),
        library("FanOut", ["Bytes", "ChatModel"]),
        library("WireProtocol", ["Bytes", "ChatModel", protobuf], exclude: ["magpie.proto"]),
        library("WebSocketCodec", [nioCore]),
        library("ChatImport", ["Bytes", "Platform", "Archive", "ChatText"]),
        library("EncryptionCore", ["Bytes", "Platform", "ChatModel", "Secrets"]),
        // Rank 3
        library(
            "ShardStore",
            ["Bytes", "Platform", "ChatModel", "RecordLog", "RaftCore", "Replication", "LSMTree"]),
        library("ChatEngine", ["Bytes", "ChatModel", "Secrets", "LSMTree"]),
        library("Session", ["Bytes", "ChatModel", "FanOut"]),
        library(
            "WebPush",
            [
                "Bytes", "Platform", "ChatModel", "ChatText", "Secrets", "Outbound", "WireProtocol",
                nioCore,
                nioHTTP1, nioSSL, logging,
            ]),
        // Rank 4
        library("Backup", ["Bytes", "Platform", "ChatModel", "Secrets", "LSMTree", "ChatEngine"]),
        library(
            "ChatSearch",
            [
                "Bytes", "Platform", "RaftCore", "ChatModel", "LSMTree", "Replication",
                "SearchIndex", "ShardStore", "ChatEngine",
            ]),
        library(
            "ChatMedia",
            [
                "Bytes", "Platform", "ChatModel", "Secrets", "BlobStore", "LSMTree", "Replication",
                "ShardStore", "ChatEngine",
            ]),
        library("RelayLink", ["Bytes", "ChatModel", "FanOut", "WireProtocol", "Session"]),
        library(
            "PeerLink", ["Bytes", "Platform", "Replication", nioCore, nioPosix, nioSSL, logging]),
        library(
            "ACME",
            [
                "Bytes", "Platform", "Secrets", "Outbound", asyncHTTPClient, nioCore, nioHTTP1,
                logging,
            ], settings: unoptimized),
        library(
            "SlackAPI",
            [
                "Bytes", "Platform", "ChatModel", "ChatText", "Secrets", "Outbound",
                "WebSocketCodec", "Session", nioCore, nioHTTP1, logging,
            ], settings: unoptimizedInTests),
        // Rank 5
        library(
            "Gateway",
            [
                "Bytes", "Platform", "ChatModel", "WireProtocol", "WebSocketCodec", "Session",
                "FanOut", "RelayLink", "ChatText", "SlackAPI", httpTypes, nioCore, nioPosix,
                nioHTTP1, nioHTTPTypes,
                nioHTTPTypesHTTP1,
                nioSSL, hummingbird, hummingbirdCore, logging, lifecycle,
            ]),
        library(
            "ChatNode",
            [
                "Bytes", "Platform", "RaftCore", "ChatModel", "Secrets", "RecordLog",
                "SortedTable", "BlobStore", "LSMTree", "Replication", "SearchIndex", "Presence",
                "FanOut", "ShardStore", "ChatEngine", "ChatSearch", "Session", "MediaPrivacy",
                "ChatMedia", "Archive", "Backup",
            ]),
        library(
            "MagpieClient",
            [
                "Bytes", "Platform", "ChatModel", "WireProtocol", "WebSocketCodec", nioCore,
                nioPosix, nioHTTP1, nioSSL,
            ]),
        // Rank 6
        library(
            "MagpieEncryption",
            ["Bytes", "Platform", "ChatModel", "EncryptionCore", "WireProtocol", "MagpieClient"]),
        library(
            "Relay",
            [
                "Platform", "ChatModel", "WebSocketCodec", "WireProtocol", "RelayCache",
                "RelayLink", "Gateway", "Outbound", asyncHTTPClient, httpTypes, hummingbirdCore,
                logging, nioCore, nioHTTP1, nioPosix, nioSSL,
            ]),
        // Rank 7
        library(
            "MagpieServer",
            [
                "Bytes", "Platform", "ChatModel", "RecordLog", "LSMTree", "Replication",
                "ShardStore", "ChatSearch", "ChatMedia", "ChatNode", "Session", "Secrets",
                "Gateway", "WebPush", "SlackAPI", "Backup", "Relay", "RelayCache", "RelayLink",
                "PeerLink", "ACME", "Outbound", "WebClient", "CZlib", asyncHTTPClient, yams,
                logging, lifecycle, nioCore, nioHTTP1, nioPosix, nioSSL, signals,
            ],
            settings: unoptimized),
        library(
            "WebClient", path: "Sources/Clients/WebClient",
            exclude: ["Web"], plugins: ["EmbedWebClient"], settings: unoptimized),
        .plugin(name: "EmbedWebClient", capability: .buildTool(), path: "Tools/EmbedWebClient"),
        // Rank 8
        tool(
            "magpie",
            [
                "Bytes", "Platform", "ChatModel", "ChatImport", "Backup", "ChatNode",
                "ChatMedia", "Gateway", "WireProtocol", "MagpieServer", "Relay",
                "Secrets", "Outbound", argumentParser, asyncHTTPClient, logging, nioHTTP1,
            ],
            path: "Sources/magpie", links: ["mimalloc"], settings: unoptimized),
        tool(
            "MagpieDump",
            [
                "Bytes", "Platform", "ChatModel", "ChatEngine", "RaftCore", "RecordLog",
                "SortedTable", "BlobStore", "LSMTree", "Replication", "SearchIndex", "ShardStore",
                argumentParser,
            ], path: "Tools/MagpieDump", settings: unoptimizedInTests),
        tool(
            "MagpieLoad",
            [
                "Bytes", "Platform", "ChatModel", "WireProtocol", "MagpieClient",
                "MagpieEncryption", histogram, nioCore, nioPosix, argumentParser,
            ], path: "Tools/MagpieLoad"),
        tool(
            "MagpieSim", ["Bytes", "Platform", "Simulation", argumentParser],
            path: "Tools/MagpieSim"),
        tool(
            "MagpieTorture",
            [
                "Bytes", "Platform", "ChatModel", "RaftCore", "RecordLog", "LSMTree",
                "Replication", "ShardStore", argumentParser,
            ], path: "Tools/MagpieTorture"),
        tool("Tidy", [], path: "Tools/Tidy"),
        tool(
            "MagpieBench",
            [
                "Bytes", "Platform", "ChatModel", "ChatEngine", "RaftCore", "RecordLog",
                "SortedTable", "LSMTree", "Replication", "SearchIndex", "ShardStore",
                "WireProtocol", "WebSocketCodec", "MagpieClient", argumentParser, histogram,
                nioCore, nioPosix, "Presence",
            ] + peers.map { .byName(name: $0) }, path: "Benchmarks/MagpieBench",
            settings: unoptimizedInTests),

        // Tests
        library(
            "Simulation",
            [
                "Bytes", "Platform", "RaftCore", "ChatModel", "Secrets", "FanOut", "LSMTree",
                "Replication", "ShardStore", "ChatEngine", "ChatSearch", "Session", "ChatNode",
                "BlobStore", "ChatMedia", "Backup", "RecordLog", "RelayCache", "RelayLink",
            ], path: "Tests/Simulation"),
        library(
            "Fuzz",
            [
                "Bytes", "Platform", "RaftCore", "ChatModel", "RecordLog", "SortedTable",
                "LSMTree", "Replication", "SearchIndex", "ShardStore", "MediaPrivacy", "BlobStore",
                "ChatMedia", "Archive", "ChatImport", "Backup", "ChatEngine", "EncryptionCore",
                "FanOut", "Session", "RelayLink", "ChatText", "ChatSearch", "ChatNode",
            ], path: "Tests/Fuzz"),
        library("TestSupport", ["Bytes", "LSMTree", "Simulation"], path: "Tests/TestSupport"),
        // These tests name MagpieSim and MagpieLoad only so that building the tests makes every
        // program but `magpie`, whose mimalloc would meet the `malloc` of CAllocationCount.
        tests(
            "Simulation",
            [
                "Bytes", "Platform", "ChatModel", "Replication", "Session", "ChatNode",
                "MagpieSim", "MagpieLoad",
            ]),
        .target(name: "CAllocationCount", path: "Tests/CAllocationCount"),
        tests("Platform", ["Bytes", "Simulation", "TestSupport"]),
        tests("RaftCore", ["Bytes", "TestSupport"], copies: ["Scenarios"]),
        tests("ChatModel", ["Bytes", "Fuzz", "TestSupport"], copies: ["Golden"]),
        tests("MediaPrivacy", ["Bytes", "Fuzz"]),
        tests("Archive", ["Bytes", "Platform"]),
        tests("Secrets", ["Bytes"]),
        tests("Outbound", [asyncHTTPClient, nioCore]),
        tests("RecordLog", ["Bytes", "Platform", "Simulation", "TestSupport"], copies: ["Golden"]),
        tests("SortedTable", ["Bytes", "Platform", "TestSupport", "Fuzz"], copies: ["Golden"]),
        tests("BlobStore", ["Bytes", "Platform", "Simulation", "TestSupport"], copies: ["Golden"]),
        tests(
            "LSMTree",
            [
                "Bytes", "Platform", "RecordLog", "SortedTable", "Simulation", "CAllocationCount",
                "TestSupport",
            ],
            copies: ["Golden"]),
        tests(
            "Replication",
            ["Bytes", "Platform", "RaftCore", "RecordLog", "Simulation", "TestSupport"],
            copies: ["Golden"]),
        tests(
            "PeerLink",
            ["Bytes", "Replication", "Secrets", "TestSupport", nioCore, nioPosix, nioSSL, logging],
            copies: ["Golden"]),
        tests(
            "ACME",
            [
                "Bytes", "CCrypto", "Platform", "Secrets", nioCore, nioPosix, nioHTTP1, logging,
            ]),
        tests(
            "SearchIndex", ["Bytes", "Platform", "Simulation", "TestSupport", "Fuzz"],
            copies: ["Golden"]),
        tests("Presence", ["Bytes", "ChatModel"]),
        tests("ChatImport", ["Bytes", "Archive", "ChatText", "Fuzz"]),
        tests("ChatText", ["Bytes", "Fuzz"]),
        tests("FanOut", ["Bytes", "ChatModel"]),
        tests("WireProtocol", ["Bytes", "ChatModel", "FanOut", "RelayLink", protobuf]),
        tests("WebSocketCodec", ["Bytes", nioCore]),
        tests(
            "ShardStore",
            [
                "Bytes", "Platform", "ChatModel", "RaftCore", "RecordLog", "SortedTable",
                "Replication", "LSMTree", "Simulation", "Fuzz", "TestSupport",
            ],
            copies: ["Golden"]),
        tests(
            "Backup",
            [
                "Bytes", "Platform", "ChatModel", "ChatEngine", "LSMTree", "Secrets", "Fuzz",
                "Simulation", "TestSupport",
            ], copies: ["Golden"]),
        tests("ChatSearch", ["ChatModel", "Replication"]),
        tests(
            "ChatEngine",
            [
                "Bytes", "Platform", "ChatModel", "LSMTree", "Simulation", "CAllocationCount",
                "TestSupport", "Fuzz",
            ],
            copies: ["Golden"]),
        tests("Session", ["Bytes", "ChatModel", "FanOut"]),
        tests("RelayLink", ["Bytes", "ChatModel", "FanOut", "Session"]),
        tests("RelayCache", ["Bytes", "Platform", "ChatModel", "Simulation"]),
        tests(
            "ChatNode",
            [
                "Bytes", "Platform", "RaftCore", "ChatModel", "ChatEngine", "Secrets", "FanOut",
                "ChatSearch", "LSMTree", "Replication", "SearchIndex", "Session", "ShardStore",
                "BlobStore", "ChatMedia", "Fuzz", "Simulation", "TestSupport",
            ], copies: ["Golden"]),
        tests(
            "Gateway",
            [
                "Bytes", "ChatModel", "FanOut", "Secrets", "Session", "WebSocketCodec",
                "WireProtocol", logging, nioCore, nioPosix, nioHTTP1, nioSSL,
            ]),
        tests(
            "MagpieDump",
            [
                "Bytes", "Platform", "ChatModel", "ChatEngine", "RaftCore", "RecordLog",
                "SortedTable", "BlobStore", "LSMTree", "Replication", "SearchIndex", "ShardStore",
                "Simulation", "TestSupport",
            ]),
        tests(
            "MagpieClient",
            [
                "Bytes", "Platform", "ChatModel", "Secrets", "WireProtocol", "WebSocketCodec",
                "Simulation", "TestSupport", nioCore, nioPosix, nioHTTP1, nioSSL,
            ], copies: ["Golden"]),
        tests(
            "MagpieEncryption",
            [
                "Bytes", "Platform", "ChatModel", "Secrets", "EncryptionCore", "MagpieClient",
                "Fuzz",
            ],
            copies: ["Vectors"]),
        tests("MagpieTorture", ["Bytes", "LSMTree"]),
        tests(
            "MagpieBench",
            ["Bytes", "ChatModel", "SearchIndex", "WireProtocol", nioCore, nioEmbedded]),
        tests(
            "MagpieServer",
            [
                "Bytes", "Platform", "ChatModel", "ChatNode", "Secrets", "Gateway",
                "RecordLog", "LSMTree", "ShardStore", "ChatSearch", "ChatMedia", "Session",
                "MagpieClient", "WireProtocol", logging, nioCore, nioPosix,
            ]),
        tests("Tidy", []),
    ] + peers.map { .systemLibrary(name: $0, path: "Benchmarks/\($0)") }
)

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
