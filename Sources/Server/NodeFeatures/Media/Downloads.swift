import ChatEngine
package import ChatMedia
import ChatModel
package import NodeCore
import Session
import ShardStore

/// Opens files for those who may read them.
package final class Downloads: DownloadPort {
    typealias Opened = (port: any BlobPort, firstBytes: [UInt8])

    private let shards: Shards
    private let media: MediaKeeper
    private let signer: SignedLinks

    package init(shards: Shards, media: MediaKeeper, signer: SignedLinks) {
        self.shards = shards
        self.media = media
        self.signer = signer
    }

    /// Opens a blob for one with a signed URL, or for its uploader. The right follows from what
    /// shows it, as that is at this moment on any node.
    func openBlob(_ access: BlobAccess, readAhead: UInt64, answer: @escaping Answer<Opened>) {
        switch access {
        case .signed(let link, let signature):
            guard signer.isGenuine(link, signature: signature),
                link.expiresAtMs > shards.wallMs
            else {
                let error = ServiceError(
                    .permissionDenied, "the URL has expired or is not ours: read the entry again")
                return shards.refuse(answer, error)
            }
            open(link, readAhead: readAhead, answer: answer)
        case .user(let blob, let identity):
            shards.read(.slots([blob.slot]), by: identity, answer) { [self] queries in
                (try find(blob, for: identity.user, by: nil, in: queries), [])
            }
        }
    }

    /// A link names no user who would wait for a turn on the read lanes. So one job reads its rows
    /// and its first bytes, on a lane that reads files.
    private func open(_ link: MediaLink, readAhead: UInt64, answer: @escaping Answer<Opened>) {
        let slots = [link.blob.slot, link.place?.slot].compactMap { $0 }
        shards.run(shards.fresh(.slots(slots)), on: { [media] in media.onReadLane($0) }, answer) {
            [self] read in
            let blob = try find(link.blob, for: nil, by: link, in: shards.queries(read))
            return (blob, media.readHere(blob.record, 0..<min(readAhead, blob.record.size)) ?? [])
        }
    }

    private func find(
        _ blob: BlobID, for asker: UserID?, by link: MediaLink?, in queries: Queries
    ) throws -> OpenBlob {
        let none = ServiceError(.notFound, "no such blob")
        guard let record = try queries.blob(blob), asker == nil || record.uploader == asker else {
            throw none
        }
        let place = link?.place
        let name = try place.map { try queries.name(of: record, at: $0) }
        guard try name.map({ $0 != nil }) ?? queries.mayLoad(asker, blob) else { throw none }
        guard media.mayHave(record) else { throw MediaKeeper.damaged }
        let view = BlobView(
            blob: blob, url: "", size: record.size, type: record.type,
            contentHash: record.contentHash, name: name ?? nil)
        return OpenBlob(media: media, record: record, view: view, expiresAtMs: link?.expiresAtMs)
    }
}

/// A blob that may be read: each piece is checked before it is shown.
private struct OpenBlob: BlobPort {
    let media: MediaKeeper
    let record: BlobRecord
    let view: BlobView
    let expiresAtMs: Milliseconds?

    func read(_ range: Range<UInt64>, answer: @escaping Answer<[UInt8]>) {
        media.read(record, range.clamped(to: 0..<record.size), answer: answer)
    }
}
