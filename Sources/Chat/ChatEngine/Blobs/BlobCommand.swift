package import ChatModel

/// A ``Command`` about an upload.
package enum BlobCommand: Equatable, Sendable {
    case registerBlob(BlobRecord)
    /// Ends the link that the uploader was given, since a message that showed the upload is erased.
    case retireBlob(BlobID)
    /// Takes a blob one step on its way to deletion, or back.
    case setFate(BlobID, BlobFate)

    func define(_ visitor: inout CommandVisitor) throws {
        switch self {
        case .registerBlob(let record):
            visitor.fields(kind: 15, record)
            try visitor.rule(in: .of(record.blob), since: 1, .addition) {
                try BlobRules($0).registerBlob(record)
            }
        case .retireBlob(let blob):
            visitor.fields(kind: 21, blob)
            try visitor.rule(in: .of(blob), since: 2, .urgent) {
                try BlobRules($0).retireBlob(blob)
            }
        case .setFate(let blob, let fate):
            visitor.fields(kind: 24, blob, fate)
            try visitor.rule(in: .of(blob), since: 2, .urgent) {
                try BlobRules($0).setFate(blob, fate)
            }
        }
    }
}
