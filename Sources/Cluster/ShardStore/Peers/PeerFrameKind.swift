package import Bytes

/// The first byte of every frame between two nodes, and the way that the frame takes. Kind 9
/// is not used.
///
/// Overview: docs/formats/between-nodes.md.
package enum PeerFrameKind: UInt8, CaseIterable, Sendable {
    case formationAsk = 1
    case formation = 2
    case raft = 3
    case propose = 4
    case proposed = 5
    case readAsk = 6
    case readAnswer = 7
    case snapshotAsk = 8
    case snapshotRefused = 10
    case presence = 11
    case typing = 12
    case gossip = 13
    case stateMarks = 14
    case map = 15
    case leasesAsk = 16
    case leases = 17
    case subscribe = 18
    case views = 19
    case holdings = 20
    case toSource = 21
    case fromSource = 22
    case work = 23
    case rollCall = 24
    case signal = 25
    case fileAsk = 32
    case filePiece = 33
    case fileOffer = 34
    case fileReply = 35
    case fileReport = 36
    case fileVerify = 37
    case snapshotChunk = 38
    case fileStock = 39
    case fileInquiry = 40
    case fileConfirmation = 41

    /// Who decodes a frame. All but the store call ``ClusterLinks/register(_:handler:)``.
    package enum Owner: Sendable {
        case store, node, subscribers, sources, work, rollCall, media
    }

    /// The connection that carries a frame.
    enum Channel {
        case main
        /// Large frames delay no heartbeat here.
        case bulk
    }

    /// Where the owner's handler is called.
    enum Lane {
        /// In order with the opening and closing of channels, and within
        /// ``StoreLimits/peerBytesMax``.
        case consensus
        /// On a thread of the transport. The owner must bound its own queue.
        case transport
    }

    var route: (owner: Owner, channel: Channel, lane: Lane) {
        switch self {
        case .raft, .propose, .proposed, .readAsk, .readAnswer, .snapshotAsk, .snapshotRefused,
            .gossip, .stateMarks, .map, .holdings:
            (.store, .main, .consensus)
        case .snapshotChunk: (.store, .bulk, .consensus)
        case .formationAsk, .formation, .presence, .typing, .leasesAsk, .leases, .subscribe, .views,
            .signal:
            (.node, .main, .consensus)
        case .toSource: (.subscribers, .main, .consensus)
        case .fromSource: (.sources, .main, .consensus)
        case .work: (.work, .main, .consensus)
        case .rollCall: (.rollCall, .main, .consensus)
        case .fileAsk, .filePiece, .fileOffer, .fileReply, .fileReport, .fileVerify, .fileStock,
            .fileInquiry, .fileConfirmation:
            (.media, .bulk, .transport)
        }
    }

    /// Nil if the frame is empty, or of a kind that this release does not know.
    init?(of frame: [UInt8]) { self.init(rawValue: frame.first ?? 0) }
}

extension ByteWriter {
    /// Begins a frame.
    package mutating func write(frame kind: PeerFrameKind) { write(kind.rawValue) }

    /// Appends a whole frame with these fields.
    package mutating func write<each Value: Portable>(
        frame kind: PeerFrameKind, with values: repeat each Value
    ) {
        write(kind: kind.rawValue, repeat each values)
    }
}
