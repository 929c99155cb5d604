import Bytes
package import ChatModel
package import Platform
import Secrets
package import Session

/// Media URLs as capabilities: `/media/{blob}?c=CONVERSATION&n=SEQ&e=EXPIRY&s=SIGNATURE`. That of
/// somebody's picture has `u=USER` instead of `c` and `n`, and a group's `g=CONVERSATION`; that of
/// an upload, which nothing shows yet, has none of them, nor have those of version 0.1.0.
///
/// A URL names what shows the file, never the reader: so all hear the same frames, and any node
/// decides with one look at that. The expiry is rounded up to the hour, so that the same file has
/// the same URL for a while and caches get hits: a URL is good for one to two hours.
package struct SignedLinks: MediaLinks {
    let key: CurrentKey
    let clock: any Clock

    package init(key: CurrentKey, clock: any Clock) {
        self.key = key
        self.clock = clock
    }

    /// A link that is valid until the end of the next hour.
    package func url(for blob: BlobID, in place: MediaPlace) -> String {
        url(for: blob, in: .some(place))
    }

    func url(for blob: BlobID, in place: MediaPlace?) -> String {
        let hour: Milliseconds = 3_600_000
        let expiresAtMs = (clock.wallMilliseconds() / hour + 2) * hour
        let link = MediaLink(blob: blob, place: place, expiresAtMs: expiresAtMs)
        let shown =
            switch place {
            case .message(let conversation, let seq)?: "c=\(conversation)&n=\(seq)&"
            case .profile(let user)?: "u=\(user)&"
            case .group(let conversation)?: "g=\(conversation)&"
            case nil: ""
            }
        return "/media/\(blob)?\(shown)e=\(expiresAtMs)&s=\(signature(link))"
    }

    /// A file as clients see it, with its uploader's link.
    package func view(of record: BlobRecord) -> BlobView {
        BlobView(
            blob: record.blob, url: url(for: record.blob, in: nil), size: record.size,
            type: record.type, contentHash: record.contentHash)
    }

    /// The number of the key that signs now.
    package var keyNumber: UInt64 { key.number }

    /// True when `signature` was made here for this link.
    package func isGenuine(_ link: MediaLink, signature text: String) -> Bool {
        HMAC.isEqual(Array(text.utf8), Array(signature(link).utf8))
    }

    private func signature(_ link: MediaLink) -> String {
        var writer = ByteWriter(capacity: 49)
        writer.write(TokenPurpose.media.rawValue)
        writer.write(raw: link.blob.bytes)
        writer.write(fixed: link.expiresAtMs)
        switch link.place {
        case .message(let conversation, let seq)?:
            writer.write(raw: conversation.bytes)
            writer.write(fixed: seq)
        case .profile(let user)?: writer.write(raw: user.bytes)
        // One byte more than a user's.
        case .group(let conversation)?: writer.write(raw: conversation.bytes + [0])
        case nil: break
        }
        return Base64URL.encode(Array(HMAC.sha256(key: key.bytes, writer.bytes).prefix(16)))
    }
}
