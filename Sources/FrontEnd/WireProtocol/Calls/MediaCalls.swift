internal import Bytes
package import ChatModel

/// Uploads and downloads. They stream their bytes, so the gateway has raw handlers for them.
package enum MediaCalls {
    package static let tusVersion = "1.0.0"
    package static let tusPieceType = "application/offset+octet-stream"

    package static let uploadFile = Endpoint<Void, BlobView>(
        .post, "/v1/media", .user, id: "uploadFile",
        takes: .raw([InBody.bytes.input, .header("X-Content-SHA256")]),
        gives: .created(upload), or: [.overQuota],
        note: "The body is the file itself, and Content-Type may name its type.")

    package static let downloadFile = Endpoint<BlobID, Void>(
        .get, "/media/:blob", .userOrLink, id: "downloadFile",
        takes: InPath.id("blob").describing([
            .query("c", .id), .query("n", .number), .query("u", .id), .query("g", .id),
            .query("e", .number), .query("s", .text), .query("download", .choice(["1"])),
            .query("cache", .choice(["0"])), .header("Range"), .header("If-Range"),
            .header("If-None-Match"),
        ]),
        gives: .raw([file(200), file(206).with("Content-Range"), API.Output(status: 304)]),
        or: [.refusal(.rangeNotSatisfiable)],
        note: "Load the url of a Media as it is: its query is the right to do so.")

    /// It needs no token, since the session that loaded the files may have been ended elsewhere.
    package static let clearCache = Endpoint<Void, Void>(
        .post, "/v1/clear-cache", .anybody, id: "clearCache", takes: .nothing, gives: .noContent,
        note: "The answer has a browser drop the files that it has cached.")

    // Uploads that resume: tus 1.0 with creation, expiration and termination.

    package static let getUploadOptions = Endpoint<Void, Void>(
        .options, "/v1/media/uploads", .anybody, id: "getUploadOptions", takes: .nothing,
        gives: .raw([.noContent.with("Tus-Version", "Tus-Extension", "Tus-Max-Size")]))

    package static let createUpload = Endpoint<Void, Void>(
        .post, "/v1/media/uploads", .user, id: "createUpload",
        takes: .raw([
            version, .header("Upload-Length", .number).required, .header("Upload-Metadata"),
            .header("X-Content-SHA256"),
        ]),
        gives: .raw([API.Output(status: 201).with("Location", "Upload-Expires")]),
        or: [otherVersion, .refusal(.tooLarge), .overQuota],
        note: "The last segment of Location is the blob id of the file.")

    package static let getUpload = Endpoint<BlobID, Void>(
        .get, "/v1/media/uploads/:upload", .user, id: "getUpload", takes: resumable,
        gives: .raw([API.Output(status: 200).with("Upload-Offset", "Upload-Length")]),
        or: [otherVersion],
        note: "Once the upload is finished, the body is what uploadFile answers.")

    package static let continueUpload = Endpoint<BlobID, Void>(
        .patch, "/v1/media/uploads/:upload", .user, id: "continueUpload",
        takes: resumable.describing([
            .header("Upload-Offset", .number).required, .body([tusPieceType: .bytes]),
        ]),
        gives: .raw([.noContent.with("Upload-Offset")]), or: [otherVersion, .overQuota])

    package static let deleteUpload = Endpoint<BlobID, Void>(
        .delete, "/v1/media/uploads/:upload", .user, id: "deleteUpload",
        takes: resumable, gives: .noContent, or: [otherVersion])

    /// The body of the answer to an upload.
    package static func body(of blob: BlobView, _ encoding: WireEncoding) -> [UInt8] {
        WireCodec.encode(WireUpload(blob), encoding)
    }

    static let upload = WireForm<BlobView, WireUpload> { blob, wire, _ in
        wire = WireUpload(blob)
    } read: { wire in
        BlobView(
            blob: try FieldReader.identifier(wire.blob, "blob"), url: wire.url, size: wire.size,
            type: wire.type, contentHash: Hex.decode(wire.sha256) ?? [])
    }

    private static let version = API.Input.header("Tus-Resumable", .choice([tusVersion]))
    private static let otherVersion = API.Output(status: 412).with("Tus-Version")
    private static let resumable: RequestCodec<BlobID> = InPath.id("upload").describing([version])

    /// A file has the type that its uploader gave it.
    private static func file(_ status: Int) -> API.Output {
        API.Output(status: status, content: ["application/octet-stream": .bytes, "*/*": .bytes])
    }
}

extension WireUpload {
    fileprivate init(_ view: BlobView) {
        self.init()
        (blob, url, size, type) = (view.blob.description, view.url, view.size, view.type)
        sha256 = Hex.encode(view.contentHash)
    }
}
