import Bytes
import ClusterModel
import RaftCore
import Replication

/// The bytes of ``PeerFrame``; every byte from outside is suspected.
extension PeerFrame {
    func encoded() -> [UInt8] {
        var writer = ByteWriter(capacity: 64)
        switch self {
        case .raft(let messages):
            writer.write(frame: .raft)
            var encoder = RaftMessageEncoder()
            for item in messages { encoder.append(item.group, item.message, to: &writer) }
        case .propose(let batch):
            writer.write(frame: .propose)
            for field in [batch.request, batch.window, UInt64(batch.shard), batch.epoch] {
                writer.write(varint: field)
            }
            batch.commands.write(to: &writer)
        case .proposed(let request, let outcome): Self.write(request, outcome, &writer)
        case .readAsk(let request, let shards):
            writer.write(frame: .readAsk)
            writer.write(varint: request)
            writer.write(varint: UInt64(shards.count))
            for shard in shards { writer.write(varint: UInt64(shard)) }
        case .readAnswer(let request, let answers):
            writer.write(frame: .readAnswer)
            writer.write(varint: request)
            writer.write(varint: UInt64(answers.count))
            for answer in answers {
                writer.write(varint: UInt64(answer.shard))
                writer.write(varint: answer.index.map { $0 + 1 } ?? 0)
            }
        case .snapshotAsk(let cursor):
            writer.write(frame: .snapshotAsk)
            writer.write(varint: UInt64(cursor.shard))
            writer.write(varint: cursor.export)
            writer.write(cursor.keyspace)
            writer.write(cursor.range)
            writer.write(prefixed: cursor.lastKey)
        case .snapshotChunk(let chunk): Self.write(chunk, &writer)
        case .snapshotRefused(let shard, let export):
            writer.write(frame: .snapshotRefused)
            writer.write(varint: UInt64(shard))
            writer.write(varint: export)
        case .gossip(let gossip):
            writer.write(frame: .gossip)
            writer.write(varint: UInt64((max(0, min(1, gossip.load)) * 1_000_000).rounded()))
            writer.write(flag: gossip.isReady)
            writer.write(varint: UInt64(gossip.groupsLed))
            writer.write(varint: gossip.wallMs)
            writer.write(varint: gossip.mapEpoch)
            gossip.health.write(to: &writer)
            writer.write(gossip.backupDuty.rawValue)
        case .holdings(let report):
            writer.write(frame: .holdings)
            report.write(to: &writer)
        case .stateMarks(let marks): Self.write(marks, &writer)
        case .map(let map):
            writer.write(frame: .map)
            map.write(to: &writer)
        }
        return writer.bytes
    }

    private static func write(
        _ request: UInt64, _ outcome: ForwardOutcome, _ writer: inout ByteWriter
    ) {
        writer.write(frame: .proposed)
        writer.write(varint: request)
        switch outcome {
        case .accepted(let index, let term, let offset):
            writer.write(UInt8(1))
            for field in [index, term, UInt64(offset)] { writer.write(varint: field) }
        case .notLeader: writer.write(UInt8(2))
        case .overloaded: writer.write(UInt8(3))
        case .tooLarge: writer.write(UInt8(4))
        case .unreadable: writer.write(UInt8(5))
        }
    }

    private static func write(_ marks: [StateMarks.Mark], _ writer: inout ByteWriter) {
        writer.write(frame: .stateMarks)
        writer.write(varint: UInt64(marks.count))
        for mark in marks {
            writer.write(varint: UInt64(mark.shard))
            writer.write(varint: mark.index)
            writer.write(fixed: mark.hash)
        }
    }

    private static func write(_ chunk: SnapshotChunk, _ writer: inout ByteWriter) {
        writer.write(frame: .snapshotChunk)
        for field in [UInt64(chunk.shard), chunk.export, chunk.index, chunk.term] {
            writer.write(varint: field)
        }
        writer.write(fixed: chunk.hash)
        writer.write(prefixed: chunk.configuration)
        writer.write(chunk.keyspace)
        writer.write(chunk.range)
        writer.write(flag: chunk.isFinished)
        writer.write(prefixed: chunk.rows)
        writer.write(prefixed: chunk.previousKey)
        chunk.offspring.write(to: &writer)
    }

    // MARK: Reading

    /// The frame of bytes from another node; throws ``DecodeError``.
    static func decode(_ bytes: [UInt8]) throws -> PeerFrame {
        try ByteReader.readAll(bytes) { reader in
            switch PeerFrameKind(rawValue: try reader.readByte()) {
            case .raft:
                .raft(
                    try RaftMessageFormat.decode(&reader).map {
                        GroupMessage(group: $0.group, message: $0.message)
                    })
            case .propose: .propose(try readBatch(&reader))
            case .proposed: .proposed(request: try reader.readVarint(), try readOutcome(&reader))
            case .readAsk:
                .readAsk(request: try reader.readVarint(), shards: try readList(&reader, readShard))
            case .readAnswer:
                .readAnswer(request: try reader.readVarint(), try readList(&reader, readOneAnswer))
            case .snapshotAsk:
                .snapshotAsk(
                    SnapshotCursor(
                        shard: try readShard(&reader), export: try reader.readVarint(),
                        keyspace: try reader.readByte(), range: try reader.readByte(),
                        lastKey: try reader.readPrefixedBytes()))
            case .snapshotChunk: .snapshotChunk(try readChunk(&reader))
            case .snapshotRefused:
                .snapshotRefused(
                    shard: try readShard(&reader), export: try reader.readVarint())
            case .gossip: .gossip(try readGossip(&reader))
            case .stateMarks: .stateMarks(try readList(&reader, itemBytesMin: 10, readMark))
            case .holdings: .holdings(try HoldingReport(from: &reader))
            case .map: .map(try ClusterMap(from: &reader))
            default: throw DecodeError.invalid(offset: 0, what: "kind of peer frame")
            }
        }
    }

    private static func readGossip(_ reader: inout ByteReader) throws -> Gossip {
        var gossip = Gossip(
            load: Double(min(1_000_000, try reader.readVarint())) / 1_000_000,
            isReady: try reader.readFlag(), groupsLed: try reader.readCount(),
            wallMs: try reader.readVarint(), mapEpoch: try reader.readVarint())
        gossip.health = try Health(from: &reader)
        guard let duty = BackupDuty(rawValue: try reader.readByte()) else {
            throw DecodeError.invalid(offset: reader.offset - 1, what: "duty of backups")
        }
        gossip.backupDuty = duty
        return gossip
    }

    private static func readBatch(_ reader: inout ByteReader) throws -> ForwardedBatch {
        ForwardedBatch(
            request: try reader.readVarint(), window: try reader.readVarint(),
            shard: try readShard(&reader), epoch: try reader.readVarint(),
            commands: try CommandList(from: &reader))
    }

    private static func readOutcome(_ reader: inout ByteReader) throws -> ForwardOutcome {
        let place = reader.offset
        switch try reader.readByte() {
        case 1:
            return .accepted(
                index: try reader.readCounter(), term: try reader.readCounter(),
                offset: try reader.readCount(max: 1 << 24))
        case 2: return .notLeader
        case 3: return .overloaded
        case 4: return .tooLarge
        case 5: return .unreadable
        default: throw DecodeError.invalid(offset: place, what: "outcome")
        }
    }

    /// A count, then that many items of at least `itemBytesMin` bytes each.
    private static func readList<Item>(
        _ reader: inout ByteReader, itemBytesMin: Int = 1, _ item: (inout ByteReader) throws -> Item
    ) throws -> [Item] {
        let count = try reader.readCount(max: reader.remaining / itemBytesMin)
        var items: [Item] = []
        for _ in 0..<count { items.append(try item(&reader)) }
        return items
    }

    private static func readOneAnswer(_ reader: inout ByteReader) throws -> ReadAnswer {
        let shard = try readShard(&reader)
        let index = try reader.readVarint()
        return ReadAnswer(shard: shard, index: index == 0 ? nil : index - 1)
    }

    private static func readChunk(_ reader: inout ByteReader) throws
        -> SnapshotChunk
    {
        var chunk = SnapshotChunk(
            shard: try readShard(&reader), export: try reader.readVarint(),
            index: try reader.readCounter(), term: try reader.readCounter(),
            hash: try reader.readFixed(), configuration: try reader.readPrefixedBytes(),
            keyspace: try reader.readByte(), range: try reader.readByte(),
            isFinished: try reader.readFlag(), rows: try reader.readPrefixedBytes(),
            previousKey: try reader.readPrefixedBytes())
        chunk.offspring = try Offspring(of: chunk.shard, from: &reader)
        return chunk
    }

    private static func readMark(_ reader: inout ByteReader) throws -> StateMarks.Mark {
        StateMarks.Mark(
            shard: try readShard(&reader), index: try reader.readVarint(),
            hash: try reader.readFixed())
    }

    private static func readShard(_ reader: inout ByteReader) throws -> GroupID {
        let place = reader.offset
        guard let shard = GroupID(exactly: try reader.readVarint()) else {
            throw DecodeError.invalid(offset: place, what: "shard")
        }
        return shard
    }
}
