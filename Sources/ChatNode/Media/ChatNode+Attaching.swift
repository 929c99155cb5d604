import ChatEngine
import ChatMedia
import ChatModel
import Session
import ShardStore

/// Putting files into messages and profiles. A file may be condemned between its look-up and the
/// command that shows it, so such a command says how long its look-up holds.
extension ChatNode {
    /// So often a command whose look-up has expired is made in all. The first refusal brings the
    /// shard's time up to date, so the second try rarely fails.
    static let holdTries = 3
    private static let thumbnailPixelsMax: UInt32 = 2_048
    private static let thumbnailBytesMax: UInt64 = 1 << 20

    /// A command that is refused when it comes too late.
    ///
    /// - Parameter times: the shards' inner times from before the look-up's read barrier began.
    func held(_ command: Command, since times: [Milliseconds]) -> Command {
        guard cluster.level >= .discreet else { return command }
        let sinceMs = times[Int(shards.shard(of: command.slot))]
        return .held(untilMs: sinceMs + configuration.media.holdMs, command)
    }

    /// The files of a message, with what is known of them.
    func lookUp(
        _ media: [MediaReference], for user: UserID, _ queries: Queries
    ) throws -> [MediaReference] {
        guard media.count <= configuration.limits.mediaPerMessage else {
            throw ServiceError(
                .invalidArgument, "media: at most \(configuration.limits.mediaPerMessage)")
        }
        func record(_ blob: BlobID) throws -> BlobRecord {
            guard let record = try queries.blob(blob), try queries.mayAttach(user, blob) else {
                throw ServiceError(.notFound, "no blob \(blob)")
            }
            return record
        }
        return try media.map { item in
            let file = try record(item.blob)
            if let thumbnail = item.look.thumbnail { try Self.check(thumbnail: record(thumbnail)) }
            let told = cluster.level >= .discreet ? item.look : Look()
            return MediaReference(
                blob: item.blob, name: item.name, type: file.type, size: file.size,
                look: Self.look(of: file, told: told))
        }
    }

    /// Readers load thumbnails unasked.
    private static func check(thumbnail: BlobRecord) throws {
        let sides = [thumbnail.width, thumbnail.height].map { $0 ?? 0 }
        guard thumbnail.size <= thumbnailBytesMax,
            sides.allSatisfy((1...thumbnailPixelsMax).contains)
        else {
            throw ServiceError(
                .invalidArgument,
                "media.thumbnail: must be a JPEG, PNG or WebP picture of at most "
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

    /// Proposes a change of a profile. A picture that is on its way to deletion is refused.
    func propose(
        _ profile: ProfileChange, of identity: Identity, tries: Int = holdTries,
        answer: @escaping Answer<Void>
    ) {
        let command = Command.updateProfile(user: identity.user, change: profile)
        guard let picture = profile.avatar.flatMap({ BlobID($0) }) else {
            return propose(command, orRefuse: answer) { _ in answer(.success(())) }
        }
        let times = machine.innerTimes
        read(fresh(picture), for: .user(identity.user), orRefuse: answer) { queries in
            guard try queries.fate(picture)?.isKept == false else { return }
            throw ServiceError(.notFound, "avatar: no blob \(picture); upload the picture again")
        } then: { [self] in
            let again: Answer<Void> = { [self] result in
                guard case .failure(.lookUpExpired) = result, tries > 1 else {
                    return answer(result)
                }
                propose(profile, of: identity, tries: tries - 1, answer: answer)
            }
            propose(held(command, since: times), orRefuse: again) { _ in answer(.success(())) }
        }
    }
}
