import Bytes
import ChatModel
import ClusterControl
import NodeCore
import NodeDirectory
import Replication
import ShardStore

/// Handles what other nodes send beside the store's own frames; see ``NodeFrame``.
struct PeerFrames: Sendable {
    private let cluster: ClusterLinks
    private let formation: Formation
    private let live: LiveSessions
    private let work: WorkReports
    private let rollCall: RollCall
    private let notice: @Sendable (String) -> Void

    init(
        cluster: ClusterLinks, formation: Formation, live: LiveSessions, work: WorkReports,
        rollCall: RollCall, notice: @escaping @Sendable (String) -> Void
    ) {
        self.cluster = cluster
        self.formation = formation
        self.live = live
        self.work = work
        self.rollCall = rollCall
        self.notice = notice
    }

    func handle(_ frame: [UInt8], from node: NodeNumber) {
        do {
            switch frame.first {
            case NoteToSource.frameKind:
                return live.take(try SourceFrame<NoteToSource>(unpacking: frame), from: node)
            case NoteFromSource.frameKind:
                return live.take(try SourceFrame<NoteFromSource>(unpacking: frame), from: node)
            case NodeWork.frameKind: return work.take(try NodeWork(unpacking: frame), from: node)
            case RollCall.frameKind: return try rollCall.take(frame, from: node)
            default: break
            }
            let decoded = try NodeFrame.decode(frame)
            switch decoded {
            case .formationAsk:
                var formation = formation
                if !cluster.level(with: node).isToldInFormation { formation.level = nil }
                _ = cluster.send(NodeFrame.formation(formation).encoded(), to: node)
            case .formation: break
            case .presence, .leasesAsk, .leases, .subscribe, .views: live.take(decoded, from: node)
            case .typing(let conversation, let user): live.showTyping(conversation, user)
            }
        } catch {
            notice("node \(node) sent a frame that cannot be read: \(error)")
        }
    }
}
