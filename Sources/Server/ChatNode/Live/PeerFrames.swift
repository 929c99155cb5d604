import Bytes
import ChatModel
import ClusterControl
import NodeCore
import NodeDirectory
import Replication
import ShardStore

/// Connects the frames of other nodes to the parts of this node that own them.
struct PeerFrames: Sendable {
    let cluster: ClusterLinks
    let formation: Formation
    let live: LiveSessions
    let signals: VoiceCallSignals
    let work: WorkReports
    let rollCall: RollCall

    func register() {
        cluster.register(.node) { handle(try NodeFrame.decode($0), from: $1) }
        cluster.register(.subscribers) {
            live.take(try SourceFrame<NoteToSource>(unpacking: $0), from: $1)
        }
        cluster.register(.sources) {
            live.take(try SourceFrame<NoteFromSource>(unpacking: $0), from: $1)
        }
        cluster.register(.work) { work.take(try NodeWork(unpacking: $0), from: $1) }
        cluster.register(.rollCall) { try rollCall.take($0, from: $1) }
    }

    private func handle(_ frame: NodeFrame, from node: NodeNumber) {
        switch frame {
        case .formationAsk:
            var formation = formation
            if !cluster.level(with: node).isToldInFormation { formation.level = nil }
            _ = cluster.send(NodeFrame.formation(formation).encoded(), to: node)
        case .formation: break
        case .presence, .leasesAsk, .leases, .subscribe, .views: live.take(frame, from: node)
        case .typing(let conversation, let user, let thread):
            live.showTyping(conversation, user, thread)
        case .signal(let signal, let hearers, let relay):
            signals.take(signal, to: hearers, relay: relay)
        }
    }
}
