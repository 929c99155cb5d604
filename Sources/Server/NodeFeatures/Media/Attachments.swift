import ChatEngine
package import ChatModel
package import NodeCore

/// Puts files into messages and profiles.
///
/// A file may be condemned between its look-up and the command that shows it. So such a command
/// carries a deadline, which ends before the file can be deleted.
package final class Attachments: Sendable {
    /// The inner times of all shards when a look-up began.
    struct LookUpStart: Sendable {
        fileprivate let times: [Milliseconds]
    }

    /// Attempts at a command whose look-up expires. The first refusal brings the shard's time up to
    /// date, so the second attempt rarely fails.
    static let triesMax = 3
    private static let thumbnailPixelsMax: UInt32 = 2_048
    private static let thumbnailBytesMax: UInt64 = 1 << 20
    /// What encryption adds to a file of that size: its header, a nonce and a tag.
    private static let encryptionBytes: UInt64 = 8 + 12 + 16

    private let shards: Shards
    private let innerTimes: InnerTimes
    private let holdMs: Milliseconds
    private let limits: Limits

    package init(shards: Shards, innerTimes: InnerTimes, holdMs: Milliseconds, limits: Limits) {
        self.shards = shards
        self.innerTimes = innerTimes
        self.holdMs = holdMs
        self.limits = limits
    }

    /// Notes when a look-up begins. Call it before the look-up's read barrier.
    func beginLookUp() -> LookUpStart { LookUpStart(times: innerTimes.all) }

    /// Makes a command that apply refuses if it comes too long after its look-up began.
    func withDeadline(_ command: Command, since start: LookUpStart) -> Command {
        let sinceMs =
            start.times.dropFirst(
                Int(command.terms.partitions.first.map(shards.shard) ?? ShardMap.meta)
            ).first ?? 0
        return .held(untilMs: sinceMs + holdMs, command)
    }

    /// The files of a message, with what is known of them.
    func lookUp(
        _ media: [MediaReference], areEncrypted: Bool = false, for user: UserID, _ queries: Queries
    ) throws -> [MediaReference] {
        guard media.count <= limits.mediaPerMessage else {
            throw ServiceError.invalid("media", "at most \(limits.mediaPerMessage)")
        }
        func record(_ blob: BlobID) throws -> BlobRecord {
            guard let record = try queries.blobs.blob(blob), try queries.blobs.mayAttach(user, blob)
            else {
                throw ServiceError(.notFound, "no blob \(blob)")
            }
            return record
        }
        try queries.prefetch(
            media.flatMap { [$0.blob, $0.look.thumbnail].compactMap(\.self) }, record)
        return try media.map { item in
            let file = try record(item.blob)
            let thumbnail = try item.look.thumbnail.map(record)
            if areEncrypted { return try Self.encrypted(file, thumbnail: thumbnail) }
            if let thumbnail { try Self.check(thumbnail: thumbnail) }
            return MediaReference(
                blob: item.blob, name: item.name, type: file.type, size: file.size,
                look: Self.look(of: file, told: item.look))
        }
    }

    /// The name and the look of an encrypted file are inside its message, so none are kept.
    private static func encrypted(
        _ file: BlobRecord, thumbnail: BlobRecord?
    ) throws -> MediaReference {
        guard thumbnail?.size ?? 0 <= thumbnailBytesMax + encryptionBytes else {
            throw ServiceError.invalid(
                "media.thumbnail", "must have at most \(thumbnailBytesMax >> 20) MiB")
        }
        return MediaReference(
            blob: file.blob, name: "", type: file.type, size: file.size,
            look: Look(thumbnail: thumbnail?.blob))
    }

    /// A thumbnail must be small, because readers load it unasked.
    private static func check(thumbnail: BlobRecord) throws {
        let sides = [thumbnail.width, thumbnail.height].map { $0 ?? 0 }
        guard thumbnail.size <= thumbnailBytesMax,
            sides.allSatisfy((1...thumbnailPixelsMax).contains)
        else {
            throw ServiceError.invalid(
                "media.thumbnail",
                "must be a JPEG, PNG or WebP picture of at most "
                    + "\(thumbnailPixelsMax) pixels a side and \(thumbnailBytesMax >> 20) MiB")
        }
    }

    /// Readers rely on the pixels to know what is safe to show, so a sender can't make a picture
    /// seem smaller. They can turn it, as cameras ask for, and name the size of a video, or of a
    /// picture that the node can't read and for which a thumbnail stands.
    private static func look(of file: BlobRecord, told: Look) -> Look {
        let isTurned = told.width == file.height && told.height == file.width
        let isUnknown = file.width == nil || file.width == 0 && told.thumbnail != nil
        if told.width != nil, told.height != nil, isTurned || isUnknown { return told }
        var look = told
        (look.width, look.height) = (file.width, file.height)
        return look
    }
}
