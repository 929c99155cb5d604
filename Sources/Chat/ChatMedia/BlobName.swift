package import BlobStore
import Bytes
package import ChatModel
import Secrets

/// What the name of a blob in the store stands for. Layout: docs/formats/blob-volume.md.
package enum BlobName: Equatable {
    /// A file. Uploads share no bytes, so deleting one never touches another.
    case file(BlobID)
    /// A part of a resumable upload. Part 0 describes it; the others are at their offset plus 1.
    case part(BlobID, UInt64)

    /// Nil for a name of an earlier release, which is a hash.
    package init?(_ hash: BlobHash) {
        let bytes = hash.bytes
        let rest = Identifier<Never>(bytes: bytes.suffix(16))
        switch (BlobID(bytes: bytes.prefix(16)), rest?.high, rest?.low) {
        case (let blob?, 0, 0): self = .file(blob)
        case (let blob?, 1, let number?): self = .part(blob, number)
        default: return nil
        }
    }

    /// Its 32 bytes.
    package var hash: BlobHash {
        switch self {
        case .file(let blob): BlobHash(words: (blob.high, blob.low, 0, 0))
        case .part(let blob, let number): BlobHash(words: (blob.high, blob.low, 1, number))
        }
    }
}

extension BlobRecord {
    /// Under which name its bytes are stored.
    package var name: BlobHash {
        #if PlantedBugs
            if PlantedBug.shareBytes.isOn {
                return BlobName.file(BlobID(hash: contentHash)).hash
            }
        #endif
        return BlobName.file(blob).hash
    }

    /// Under which names earlier releases stored them. Records may share the last.
    package var formerNames: [BlobHash] {
        [SHA256.hash(contentHash + blob.bytes), contentHash].compactMap { BlobHash($0) }
    }
}

extension BlobStore {
    /// The name under which the store has a file, not known to be corrupt.
    package func name(of record: BlobRecord) -> BlobHash? {
        contains(record.name) ? record.name : record.formerNames.first(where: contains)
    }
}
