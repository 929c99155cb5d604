import ChatEngine
package import ChatMedia
import ChatModel
package import NodeCore
import Session
import ShardStore

/// Opens files for those who may read them.
package final class Downloads: DownloadPort {
    /// All that a link's right to a file was derived from.
    fileprivate struct Grounds {
        let slots: [Slot]
        let keyNumber: UInt64
        /// Nil if the rows cannot be watched.
        let rows: ReadWatch?
    }

    private static let over = ServiceError(
        .permissionDenied, "the URL has expired or is not ours: read the entry again")

    fileprivate let shards: Shards
    fileprivate let media: MediaKeeper
    fileprivate let signer: SignedLinks

    package init(shards: Shards, media: MediaKeeper, signer: SignedLinks) {
        self.shards = shards
        self.media = media
        self.signer = signer
    }

    /// Opens a blob for one with a signed URL, or for its uploader. The right follows from what
    /// shows it, as that is at this moment on any node.
    func openBlob(_ access: BlobAccess, answer: @escaping Answer<any BlobPort>) {
        switch access {
        case .signed(let link, let signature):
            // The number comes first, so that a key that changes meanwhile ends the link.
            let keyNumber = signer.keyNumber
            guard signer.isGenuine(link, signature: signature),
                link.expiresAtMs > shards.wallMs
            else {
                return shards.refuse(answer, Self.over)
            }
            open(link, signedWith: keyNumber, answer: answer)
        case .user(let blob, let identity):
            shards.read(.slots([blob.slot]), by: identity, answer) { [self] queries in
                let (record, name) = try find(blob, for: identity.user, at: nil, in: queries)
                return OpenBlob(self, record, name: name, expiresAtMs: nil, grounds: nil)
            }
        }
    }

    /// A link names no user who would wait for a turn on the read lanes. So its rows are read on a
    /// lane that reads files.
    private func open(
        _ link: MediaLink, signedWith keyNumber: UInt64, answer: @escaping Answer<any BlobPort>
    ) {
        let slots = [link.blob.slot, link.place?.slot].compactMap { $0 }
        shards.run(shards.fresh(.slots(slots)), on: { [media] in media.onReadLane($0) }, answer) {
            [self] read in
            // The barrier may have brought a newer key.
            guard signer.keyNumber == keyNumber else { throw Self.over }
            let ((record, name), rows) = try read.watching {
                try find(link.blob, for: nil, at: link.place, in: $0)
            }
            return OpenBlob(
                self, record, name: name, expiresAtMs: link.expiresAtMs,
                grounds: Grounds(slots: slots, keyNumber: keyNumber, rows: rows))
        }
    }

    private func find(
        _ blob: BlobID, for asker: UserID?, at place: MediaPlace?,
        in queries: ChatQueries<some RowView>
    ) throws -> (BlobRecord, name: String?) {
        let none = ServiceError(.notFound, "no such blob")
        guard let record = try queries.blobs.blob(blob), asker == nil || record.uploader == asker
        else {
            throw none
        }
        let name = try place.map { try queries.blobs.name(of: record, at: $0) }
        guard try name.map({ $0 != nil }) ?? queries.blobs.mayLoad(asker, blob) else { throw none }
        guard media.mayHave(record) else { throw MediaKeeper.damaged }
        return (record, name ?? nil)
    }
}

/// A blob that may be read: each piece is checked before it is shown.
private final class OpenBlob: BlobPort {
    let view: BlobView
    let expiresAtMs: Milliseconds?
    private let node: Downloads
    private let record: BlobRecord
    /// Nil for a blob that was opened without a link.
    private let grounds: Downloads.Grounds?

    init(
        _ node: Downloads, _ record: BlobRecord, name: String?, expiresAtMs: Milliseconds?,
        grounds: Downloads.Grounds?
    ) {
        view = BlobView(
            blob: record.blob, url: "", size: record.size, type: record.type,
            contentHash: record.contentHash, name: name)
        self.expiresAtMs = expiresAtMs
        self.node = node
        self.record = record
        self.grounds = grounds
    }

    func confirm(_ next: @escaping @Sendable (ServiceError?) -> Void) {
        node.shards.confirm(node.shards.fresh(.slots(grounds?.slots ?? [])), next)
    }

    var isCurrent: Bool {
        grounds?.keyNumber == node.signer.keyNumber && expiresAtMs ?? 0 > node.shards.wallMs
            && grounds?.rows?.isUnchanged == true
    }

    func read(_ range: Range<UInt64>, answer: @escaping Answer<[UInt8]>) {
        node.media.read(record, range.clamped(to: 0..<record.size), answer: answer)
    }

    func readIfCached(into target: inout MutableRawSpan, at offset: UInt64) -> Bool {
        node.media.readIfCached(record, into: &target, at: offset)
    }
}
