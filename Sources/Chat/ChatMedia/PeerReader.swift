import BlobStore
import ChatModel
import Platform
import Replication
import ShardStore

/// Reads pieces of files from other nodes, trying one after the other. A piece that no node has
/// intact is put together page by page, also from this node's own damaged copy.
// Confined to the media lane.
final class PeerReader: @unchecked Sendable {
    enum Outcome {
        case piece([UInt8], from: NodeNumber)
        /// Every node said that it can't read it.
        case absent
        /// A node that may have it did not answer.
        case unreachable
    }

    private struct Read {
        let names: [BlobHash]
        let range: Range<UInt64>
        /// The one that is being asked, and those after it.
        var nodes: ArraySlice<NodeNumber>
        var isAbsent = true
        let done: (Outcome) -> Void
    }

    /// A question is repeated after so long, then after twice that; a slow link gets its time.
    private static let repeatMs: Milliseconds = 4_000
    private static let patienceMs: Milliseconds = 28_000
    /// So often it is looked whether the node is still there.
    private static let watchMs: Milliseconds = 500

    private let site: MediaSite
    private var reads: [UInt64: Read] = [:]
    /// Starts at random: an answer to an earlier process may still come.
    private var nextNumber: UInt64
    /// Who answered last is asked first.
    private var favourite: NodeNumber?

    init(_ site: MediaSite, firstNumber: UInt64) {
        self.site = site
        nextNumber = firstNumber
    }

    /// `range` has at most ``MediaFrame/pieceBytes``.
    func read(
        _ record: BlobRecord, _ range: Range<UInt64>, preferring first: NodeNumber? = nil,
        done: @escaping (Outcome) -> Void
    ) {
        // Any other node may still have a copy from before a move.
        let holders = site.holders(of: record.blob)
        let first = first ?? holders.first { $0 == favourite }
        let others = holders + site.peers.filter { !holders.contains($0) }
        let nodes = others.filter { $0 == first } + others.filter { $0 != first }
        let names = [record.name] + record.formerNames
        let read = Read(names: names, range: range, nodes: nodes[...]) { [self] found in
            if case .piece = found { return done(found) }
            gather(names, range, from: [site.cluster.node] + nodes, after: [], done: done)
        }
        begin(read)
    }

    private func gather(
        _ names: [BlobHash], _ range: Range<UInt64>, from nodes: [NodeNumber], after got: [UInt8],
        done: @escaping (Outcome) -> Void
    ) {
        let pageEnd = (range.lowerBound / BlobStore.pageBytes + 1) * BlobStore.pageBytes
        let page = range.lowerBound..<min(pageEnd, range.upperBound)
        let read = Read(names: names, range: page, nodes: nodes[...]) { [self] found in
            guard case .piece(let bytes, let node) = found else { return done(found) }
            if page == range { return done(.piece(got + bytes, from: node)) }
            gather(names, pageEnd..<range.upperBound, from: nodes, after: got + bytes, done: done)
        }
        begin(read)
    }

    func take(_ bytes: [UInt8]?, number: UInt64, from node: NodeNumber) {
        guard var read = reads[number], read.nodes.first == node else { return }
        reads[number] = nil
        if let bytes, bytes.count == read.range.count {
            if node != site.cluster.node { favourite = node }
            return read.done(.piece(bytes, from: node))
        }
        read.nodes.removeFirst()
        begin(read)
    }

    private func begin(_ read: Read) {
        guard !read.nodes.isEmpty else { return read.done(read.isAbsent ? .absent : .unreachable) }
        nextNumber &+= 1
        let (number, own, names, range) = (nextNumber, site.cluster.node, read.names, read.range)
        reads[number] = read
        guard read.nodes.first == own else { return watch(number, waitedMs: 0, askAtMs: 0) }
        let isQueued = site.readers.run { [self] in
            let bytes = site.read(names, range)
            site.lane.submit { [self] in take(bytes, number: number, from: own) }
        }
        if !isQueued { take(nil, number: number, from: own) }
    }

    private func watch(_ number: UInt64, waitedMs: Milliseconds, askAtMs: Milliseconds) {
        guard var read = reads[number], let node = read.nodes.first else { return }
        guard site.cluster.isConnected(node), waitedMs < Self.patienceMs else {
            reads[number] = nil
            read.nodes.removeFirst()
            read.isAbsent = false
            return begin(read)
        }
        let isAsked =
            waitedMs >= askAtMs
            && site.send(.ask(number: number, names: read.names, range: read.range), to: node)
        let nextMs = isAsked ? 2 * waitedMs + Self.repeatMs : askAtMs
        site.lane.submit(after: .milliseconds(Self.watchMs)) { [weak self] in
            self?.watch(number, waitedMs: waitedMs + Self.watchMs, askAtMs: nextMs)
        }
    }
}
