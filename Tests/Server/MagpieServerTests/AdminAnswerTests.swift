import Bytes
import ChatModel
import Foundation
import Session
import Testing
import WireProtocol

@testable import ChatMedia
@testable import ChatSearch
@testable import ClusterControl
@testable import Gateway
@testable import LSMTree
@testable import MagpieServer
@testable import NodeCore
@testable import NodeFeatures
@testable import RecordLog
@testable import ShardStore

/// A JSON value, which ignores blanks and the order of keys.
private enum JSON: Decodable, Equatable {
    case null
    case bool(Bool)
    case number(Double)
    case string(String)
    case array([JSON])
    case object([String: JSON])

    init(_ text: String) throws {
        self = try JSONDecoder().decode(JSON.self, from: Data(text.utf8))
    }

    init(from decoder: any Decoder) throws {
        if try decoder.singleValueContainer().decodeNil() {
            self = .null
        } else if let bool = try? Bool(from: decoder) {
            self = .bool(bool)
        } else if let number = try? Double(from: decoder) {
            self = .number(number)
        } else if let string = try? String(from: decoder) {
            self = .string(string)
        } else if let array = try? [JSON](from: decoder) {
            self = .array(array)
        } else {
            self = .object(try [String: JSON](from: decoder))
        }
    }
}

/// The expected texts are answers of a 0.3.0 cluster, with shorter lists and the later fields
/// `state` and `hasAllFiles`. Figures that were equal there differ here, so that two fields
/// cannot be swapped unnoticed.
@Suite("The JSON of /status and /admin")
struct AdminAnswerTests {
    private static let mediaJSON = """
        {"compared":true,"files":"1","bytes":"2","missingFiles":"3","missingBytes":"4",\
        "lostFiles":"0","copiedBytes":"6","garbageBytes":"7","verifications":"8",\
        "unverifiedBytes":"9","damagedFiles":"10"}
        """
    private static let nodesJSON = """
        [{"node":1,"url":"http://127.0.0.1:8081","peer":"127.0.0.1:9081","self":true,\
        "connected":true,"ready":true,"leaving":false,"load":0.25,"groupsLed":1,\
        "state":"ready","hasAllFiles":false},\
        {"node":2,"url":"http://127.0.0.1:8082","peer":"127.0.0.1:9082","self":false,\
        "connected":false,"ready":false,"leaving":true,"load":0.0,"groupsLed":0,\
        "state":"unreachable, leaving"}]
        """
    private static let shardsJSON = """
        [{"shard":0,"role":"candidate","term":"2","leader":null,"commit":"5","applied":"4",\
        "durable":"6","last":"7","base":"0","voters":[1, 2],"learners":[]},\
        {"shard":1,"role":"leader","term":"1","leader":1,"commit":"4","applied":"4",\
        "durable":"4","last":"4","base":"0","voters":[1],"learners":[2],"lag":0}]
        """
    private static let statusJSON = """
        {"version":"\(Release.version)","node":"c5dcffa9-3c96-89b2-88ff-dd565a61063a","epoch":"1",\
        "durability":"quorum-sync","ready":true,"startedMs":"1798431256045",\
        "serverTimeMs":"1798431261611","sockets":12,"commandsApplied":"0","entriesApplied":"0",\
        "memtableBytes":686,"levels":[{"tables":2,"bytes":4096}],\
        "disk":{"room":"ample","freeBytes":"83440787456","usedBytes":"50331648",\
        "ballastBytes":"41943040","ballastGivenUp":0,"waiting":false},\
        "scrub":{"rounds":0,"finishedMs":"0","bytes":"0","findings":0,"unread":0},\
        "quarantined":[],"search":{"documents":"1","segments":2,"bytes":"3","openedBytes":"4",\
        "deadDocuments":"5","tail":6,"merging":false,"indexing":[]},"media":\(mediaJSON),\
        "clusterNode":1,"groupsLed":1,"nodes":\(nodesJSON),"shards":\(shardsJSON)}
        """

    private var figures: NodeFigures

    init() {
        var media = MediaReport()
        media.isCompared = true
        (media.files, media.bytes, media.missingFiles, media.missingBytes) = (1, 2, 3, 4)
        (media.copiedBytes, media.garbageBytes, media.verifications) = (6, 7, 8)
        (media.unverifiedBytes, media.damagedFiles) = (9, 10)
        let nodes = [
            NodeReport(
                number: 1, url: "http://127.0.0.1:8081", peerAddress: "127.0.0.1:9081",
                isSelf: true, isConnected: true, isReady: true, load: 0.25, groupsLed: 1,
                media: media),
            NodeReport(
                number: 2, url: "http://127.0.0.1:8082", peerAddress: "127.0.0.1:9082",
                isSelf: false, isConnected: false, isReady: false, isLeaving: true, load: 0,
                groupsLed: 0),
        ]
        let shards = [
            ShardReport(
                shard: 0, role: "candidate", term: 2, leader: nil, commitIndex: 5, appliedIndex: 4,
                durableIndex: 6, lastIndex: 7, baseIndex: 0, voters: [1, 2], learners: []),
            ShardReport(
                shard: 1, role: "leader", term: 1, leader: 1, commitIndex: 4, appliedIndex: 4,
                durableIndex: 4, lastIndex: 4, baseIndex: 0, voters: [1], learners: [2], lag: 0),
        ]
        let storage = StorageReport(
            memtableBytes: 686, levels: [StorageReport.Level(tables: 2, bytes: 4_096)],
            disk: DiskReport(
                freeBytes: 83_440_787_456, usedBytes: 50_331_648, ballastBytes: 41_943_040),
            log: .zero, garbage: TreeGarbage(keyspaces: [], obsolete: ObsoleteFiles()),
            scrub: ScrubStatistics(), quarantined: [])
        let search = SearchReport(
            documents: 1, segments: 2, bytes: 3, openedBytes: 4, deadDocuments: 5, tailEvents: 6)
        figures = NodeFigures(
            facts: NodeFacts(
                id: "c5dcffa9-3c96-89b2-88ff-dd565a61063a", epoch: 1, limits: Limits(),
                publicURL: nil),
            number: 1, startedMs: 1_798_431_256_045, nowMs: 1_798_431_261_611, isReady: true,
            groupsLed: 1, sockets: 12, deliveries: 0, incidents: 0, store: StoreMeters(),
            storage: storage, search: search, media: media, push: PushReport(), nodes: nodes,
            shards: shards, pages: (0, 0, 0), refusals: [], gateway: GatewayFigures(),
            hasBackupFailed: false)
    }

    private func decode<Answer: Decodable>(_ type: Answer.Type, _ text: String) throws -> Answer {
        try JSONDecoder().decode(type, from: Data(text.utf8))
    }

    /// The server writes `expected`, and the command reads all of it.
    private func expect<Answer: Codable>(
        _ answer: Answer, is expected: String, at place: SourceLocation = #_sourceLocation
    ) throws {
        for value in [answer, try decode(Answer.self, expected)] {
            let text = try OperatorJSON.text(of: value)
            #expect(try JSON(text) == JSON(expected), "\(text)", sourceLocation: place)
        }
    }

    @Test("The status has the released fields")
    func status() throws {
        try expect(ServerStatus(figures, forOperator: true), is: Self.statusJSON)
    }

    @Test("Lists have null for no leader, and no media for a node that is away")
    func lists() throws {
        try expect(NodeList(figures.nodes), is: #"{"nodes":\#(Self.nodesJSON)}"#)
        try expect(ShardList(figures.shards), is: #"{"shards":\#(Self.shardsJSON)}"#)
        try expect(
            MediaList(figures.nodes),
            is: #"{"nodes":[{"node":1,"media":\#(Self.mediaJSON)},{"node":2}]}"#)
    }

    @Test("The summary omits the address and the backup until there are some")
    func summary() throws {
        var overview = ServerOverview(
            nowMs: 5_000, registration: .invite, nodes: figures.nodes, disk: figures.storage.disk,
            corruptTables: 0, lastBackupMs: nil)
        let common = """
            "version":"\(Release.version)","usedBytes":"50331648","freeBytes":"83440787456",\
            "nodes":2,"nodesReady":1
            """
        let warning = try #require(overview.warnings.first)
        try expect(ServerSummary(overview), is: #"{\#(common),"warnings":["\#(warning)"]}"#)
        (overview.outsideURL, overview.lastBackupMs) = ("https://chat.example.org", 4_000)
        let more = #""url":"https://chat.example.org","lastBackupMs":"4000""#
        try expect(ServerSummary(overview), is: #"{\#(common),\#(more),"warnings":[]}"#)
    }

    @Test("Answers are one line with sorted keys and plain slashes")
    func text() throws {
        let findings = try decode(
            ErasureFindings.self,
            #"{"files":9,"bytes":"58728592","found":["log/1.log"],"failures":[]}"#)
        #expect(
            try OperatorJSON.text(of: findings)
                == #"{"bytes":"58728592","failures":[],"files":9,"found":["log/1.log"]}"#
        )
    }

    @Test("Fields that only trouble or time brings have their released names, too")
    mutating func rareFields() throws {
        figures.storage.quarantined = [
            QuarantinedTable(keyspace: "rows", level: 2, bytes: 9, corruption: .unknownKeyspace(7))
        ]
        figures.storage.scrub = ScrubStatistics(
            rounds: 1, lastRound: ScrubRound(finishedMs: 2, bytes: 3, findings: 4, unread: 5))
        figures.search.indexing = [SearchReport.Indexing(shard: 1, slotsDone: 2, slots: 3)]
        figures.shards[1].verifiedIndex = 3
        figures.nodes[1].refusal = #"its "secret" differs"#
        let damage = TreeError.unknownKeyspace(7)
        let expected = [
            #""quarantined":[]"#:
                #""quarantined":[{"keyspace":"rows","level":2,"bytes":"9","damage":"\#(damage)"}]"#,
            #""rounds":0,"finishedMs":"0","bytes":"0","findings":0,"unread":0"#:
                #""rounds":1,"finishedMs":"2","bytes":"3","findings":4,"unread":5"#,
            #""indexing":[]"#: #""indexing":[{"shard":1,"slotsDone":2,"slots":3}]"#,
            #""lag":0"#: #""lag":0,"verified":"3""#,
            #""groupsLed":0"#: #""groupsLed":0,"refusal":"its \"secret\" differs""#,
        ].reduce(Self.statusJSON) { $0.replacing($1.key, with: $1.value) }
        try expect(ServerStatus(figures, forOperator: true), is: expected)
    }

    @Test("Only the operator sees addresses between nodes, and refusals")
    mutating func localStatus() throws {
        figures.nodes[1].refusal = "its secret differs"
        try expect(
            ServerStatus(figures, forOperator: false),
            is: Self.statusJSON.replacing(/127\.0\.0\.1:908./, with: ""))
    }
}
