package import ChatModel

/// Answers about files: the client's side.
extension HTTPAnswerDecoder {
    /// The file that `POST /v1/media` has stored, under the name that a message will give it.
    package static func upload(
        _ bytes: [UInt8], name: String, _ encoding: WireEncoding
    ) throws(ServiceError) -> MediaReference {
        let wire = try FieldReader.parse(WireUpload.self, bytes, encoding, what: "answer")
        return MediaReference(
            blob: try FieldReader.identifier(wire.blob, "blob"), name: name, type: wire.type,
            size: wire.size)
    }

    /// Path and query of a file or a thumbnail that the message at `seq` shows; nil if the page has
    /// no such blob.
    package static func link(
        to blob: BlobID, at seq: EntrySequence, inPage bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> String? {
        let page = try FieldReader.parse(WirePage.self, bytes, encoding, what: "answer")
        let media = page.entries.first { $0.seq == seq }?.message.media
        let links = media?.flatMap { [($0.blob, $0.url), ($0.thumbnail, $0.thumbnailURL)] }
        guard let url = links?.first(where: { $0.0 == blob.description })?.1 else {
            return nil
        }
        // The link goes into a request line as it is, so nothing that could end one may pass.
        guard url.hasPrefix("/"), url.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw FieldReader.refusal("media.url", "is no path")
        }
        return url
    }
}
