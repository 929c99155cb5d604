import Bytes
import ChatModel
import NodeDirectory
import Replication
import ShardStore

/// The frames between two nodes that do not concern their stores: how a cluster forms, presence,
/// typing and the signals of calls.
///
/// Overview: docs/formats/between-nodes.md.
enum NodeFrame: Equatable, Sendable {
    case formationAsk
    case formation(Formation?)
    case presence([PresenceNote])
    case typing(ConversationID, UserID, thread: EntrySequence? = nil)
    /// See ``VoiceCallSignals``. Without `hearers`, each node finds them among its sockets. `relay`
    /// is the node whose relay the sender has chosen for the call; see ``OngoingCalls``.
    case signal(CallSignal, hearers: [UserID]?, relay: NodeNumber)
    /// Asks for ``leases(ring:_:)``.
    case leasesAsk
    /// All of the sender's sockets whose users the receiver owns in the ring with this tag. They
    /// are sent when the owner asks, on a new connection, and when the owners change.
    case leases(ring: UInt64, [PresenceNote])
    /// Asks an owner how these users are, and to tell of changes for a while.
    case subscribe(request: UInt64, [UserID])
    /// The answer to a request, or with request 0, changes.
    case views(request: UInt64, [PresenceView])

    /// A sign of life of a socket on another node.
    struct PresenceNote: Equatable, PortableRecord {
        enum What: UInt8, PortableCase {
            case active = 1
            case away = 2
            case left = 3
            case lost = 4
        }

        var user: UserID
        var lease: UInt64
        var what: What

        static var blank: Self { Self(user: .zero, lease: 0, what: .lost) }

        mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.fields(&user, &lease, &what)
        }
    }

    func encoded() -> [UInt8] {
        var writer = ByteWriter(capacity: 64)
        switch self {
        case .formationAsk: writer.write(frame: .formationAsk)
        case .formation(let formation): Self.write(formation, &writer)
        case .presence(let notes): writer.write(frame: .presence, with: notes)
        case .typing(let conversation, let user, let thread):
            writer.write(frame: .typing, with: conversation, user)
            if let thread { writer.write(varint: thread) }
        case .signal(let signal, let hearers, let relay):
            writer.write(frame: .signal, with: signal, hearers)
            writer.write(fixed: relay)
        case .leasesAsk: writer.write(frame: .leasesAsk)
        case .leases(let ring, let notes):
            writer.write(frame: .leases)
            writer.write(fixed: ring)
            notes.write(to: &writer)
        case .subscribe(let request, let users):
            writer.write(frame: .subscribe, with: request, users)
        case .views(let request, let views): writer.write(frame: .views, with: request, views)
        }
        return writer.bytes
    }

    /// The frame of bytes from another node; throws ``DecodeError``.
    static func decode(_ bytes: [UInt8]) throws -> NodeFrame {
        try ByteReader.readAll(bytes) { reader in
            switch PeerFrameKind(rawValue: try reader.readByte()) {
            case .formationAsk: .formationAsk
            case .formation: .formation(try readFormation(&reader))
            case .presence: try reader.read(Self.presence)
            case .typing:
                .typing(
                    try reader.readID(), try reader.readID(),
                    thread: reader.remaining > 0 ? try reader.readAboveZero() : nil)
            case .signal:
                .signal(
                    try reader.read(), hearers: try reader.read(), relay: try reader.readFixed())
            case .leasesAsk: .leasesAsk
            case .leases: .leases(ring: try reader.readFixed(), try reader.read())
            case .subscribe: try reader.read(Self.subscribe)
            case .views: try reader.read(Self.views)
            default: throw DecodeError.invalid(offset: 0, what: "kind of a node's frame")
            }
        }
    }

    private static func write(_ formation: Formation?, _ writer: inout ByteWriter) {
        writer.write(frame: .formation)
        writer.write(flag: formation != nil)
        guard let formation else { return }
        writer.write(raw: formation.cluster)
        writer.write(varint: formation.epoch)
        writer.write(raw: formation.key)
        writer.write(flag: formation.names != nil)
        if let names = formation.names { writer.write(raw: names) }
        writer.write(varint: UInt64(formation.founders.count))
        for founder in formation.founders {
            writer.write(varint: UInt64(founder.number))
            writer.write(varint: founder.incarnation)
        }
        guard formation.storedShards > 0 || formation.level != nil else { return }
        writer.write(fixed: formation.storedShards)
        if let level = formation.level { writer.write(level.rawValue) }
    }

    private static func readFormation(_ reader: inout ByteReader) throws -> Formation? {
        guard try reader.readFlag() else { return nil }
        let cluster = Array(try reader.readRaw(16))
        let epoch = try reader.readCounter()
        let key = Array(try reader.readRaw(32))
        let names = try reader.readFlag() ? Array(try reader.readRaw(32)) : nil
        let count = try reader.readCount(max: ShardLayout.votersMax)
        var founders: [Formation.Founder] = []
        for _ in 0..<count {
            let place = reader.offset
            guard let number = NodeNumber(exactly: try reader.readVarint()), number > 0,
                founders.last.map({ $0.number < number }) ?? true
            else { throw DecodeError.invalid(offset: place, what: "founder") }
            founders.append(.init(number: number, incarnation: try reader.readVarint()))
        }
        let place = reader.offset
        let isTold = reader.remaining > 0
        let stored: UInt16 = isTold ? try reader.readFixed() : 0
        let level = reader.remaining > 0 ? ShardLevel(rawValue: try reader.readByte()) : nil
        guard let dataShards = Formation.dataShards(stored: stored),
            level?.isToldInFormation != false,
            stored != Formation.firstDataShards, isTold == (stored > 0 || level != nil)
        else { throw DecodeError.invalid(offset: place, what: "number of shards") }
        var formation = Formation(
            cluster: cluster, epoch: epoch, key: key, names: names, founders: founders,
            dataShards: dataShards)
        formation.level = level
        return formation
    }
}
