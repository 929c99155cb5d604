import Bytes
import ChatModel
import Replication
import ShardStore

/// One end of a link between a node and its source: it numbers frames, and notices their loss.
struct SourceLinkEnd<Outgoing: SourceNote> {
    let id: UInt64
    /// The other end.
    let node: NodeNumber
    /// A frame was lost, or none has come for too long.
    private(set) var isBroken = false
    private let cluster: ClusterLinks
    private var frame: ByteWriter?
    private var sentCount: UInt64 = 0
    private var receivedCount: UInt64 = 0
    private var silentSeconds = 0

    init(id: UInt64, to node: NodeNumber, over cluster: ClusterLinks) {
        (self.id, self.node, self.cluster) = (id, node, cluster)
    }

    var hasNotes: Bool { frame != nil }

    mutating func say(_ note: Outgoing) {
        var writer = frame.take() ?? nextFrame()
        note.write(to: &writer)
        frame = writer
        if writer.count >= SourceLimits.frameBytes { flush() }
    }

    mutating func flush() {
        if let bytes = frame.take()?.bytes, !isBroken { isBroken = !cluster.send(bytes, to: node) }
    }

    /// Whether a frame is the next one. A later one breaks the link.
    mutating func accepts(_ number: UInt64) -> Bool {
        if number > receivedCount { isBroken = true }
        guard number == receivedCount, !isBroken else { return false }
        (receivedCount, silentSeconds) = (number + 1, 0)
        return true
    }

    /// Makes sure that the other end hears something this second.
    mutating func tick(patience seconds: Int) {
        silentSeconds += 1
        if silentSeconds > seconds { isBroken = true }
        if frame == nil { frame = nextFrame() }
    }

    /// Breaks the link at the other end, by a gap that it cannot miss.
    func close() {
        _ = cluster.send(
            SourceFrame<Outgoing>(link: id, number: 1 << 62, notes: []).packed, to: node)
    }

    private mutating func nextFrame() -> ByteWriter {
        var writer = ByteWriter(capacity: 512)
        SourceFrame<Outgoing>(link: id, number: sentCount, notes: []).write(to: &writer)
        sentCount += 1
        return writer
    }
}
