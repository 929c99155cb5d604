import Bytes
import ChatModel
import Platform
import Replication
import ShardStore

/// Uploads that wait until a majority of the voters has synced them.
// Confined to the media lane.
final class Offers: @unchecked Sendable {
    static let tooFewCopies: ServiceError = ServiceError(
        .unavailable, "too few nodes can take a copy of the file; try again later",
        retryAfterMs: 2_000)

    private struct Offer {
        let record: BlobRecord
        let answer: Answer<Void>
        /// The last word of each node.
        var replies: [NodeNumber: MediaFrame.Reply] = [:]
        /// Repeats since a node said that it copies.
        var silentTurns = 0
    }

    private static let turn = Duration.seconds(1)
    private static let silentTurnsMax = 10

    private let site: MediaSite
    private var offers: [BlobID: Offer] = [:]

    init(_ site: MediaSite) { self.site = site }

    /// Answers once enough nodes hold a file that is durable here. One offer at a time for a file.
    func offer(_ record: BlobRecord, answer: @escaping Answer<Void>) {
        offers[record.blob] = Offer(record: record, answer: answer)
        decide(record.blob)
        turn(record.blob)
    }

    func take(_ reply: MediaFrame.Reply, for blob: BlobID, from node: NodeNumber) {
        guard let offer = offers[blob], [nil, .copying].contains(offer.replies[node]) else {
            return
        }
        offers[blob]?.replies[node] = reply
        if reply == .copying { offers[blob]?.silentTurns = 0 }
        decide(blob)
    }

    private func turn(_ blob: BlobID) {
        guard let offer = offers[blob] else { return }
        guard offer.silentTurns < Self.silentTurnsMax else { return end(blob, Self.tooFewCopies) }
        offers[blob]?.silentTurns += 1
        for node in site.holders(of: blob) where [nil, .copying].contains(offer.replies[node]) {
            site.send(.offer(offer.record), to: node)
        }
        site.lane.submit(after: Self.turn) { [weak self] in self?.turn(blob) }
    }

    private func decide(_ blob: BlobID) {
        guard let offer = offers[blob] else { return }
        let voters = site.cluster.voters(at: blob.slot)
        let needed = voters.count / 2 + 1
        let replies = voters.map { $0 == site.cluster.node ? .held : offer.replies[$0] }
        #if PlantedBugs
            if PlantedBug.earlyUploadAnswer.isOn, replies.contains(.copying) {
                return end(blob, nil)
            }
            if PlantedBug.learnerCounts.isOn,
                offer.replies.count(where: { $0.value == .held }) + 1 >= needed
            {
                return end(blob, nil)
            }
        #endif
        if replies.count(where: { $0 == .held }) >= needed { return end(blob, nil) }
        if replies.count(where: { $0 != .noRoom && $0 != .failed }) < needed {
            end(blob, Self.tooFewCopies)
        }
    }

    private func end(_ blob: BlobID, _ error: ServiceError?) {
        guard let offer = offers.removeValue(forKey: blob) else { return }
        guard let error else { return offer.answer(.success(())) }
        offer.answer(.failure(offer.replies.values.contains(.noRoom) ? .diskIsFull : error))
    }
}
