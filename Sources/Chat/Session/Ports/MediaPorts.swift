package import ChatModel

/// Begins, resumes and cancels uploads.
package protocol UploadsPort: Sendable {
    func beginUpload(
        _ request: UploadRequest, by identity: Identity, answer: @escaping Answer<any UploadPort>)
    /// The same for whoever has this token, which saves a turn on the read lanes. A single node
    /// needs none if the rows are in memory, and then answers inline.
    func beginUpload(
        _ request: UploadRequest, token: String, answer: @escaping Answer<any UploadPort>)
    func createUpload(
        _ request: UploadRequest, by identity: Identity, answer: @escaping Answer<UploadState>)
    func resumeUpload(
        _ blob: BlobID, by identity: Identity, answer: @escaping Answer<any ResumePort>)
    func cancelUpload(_ blob: BlobID, by identity: Identity, answer: @escaping Answer<Void>)
}

/// Opens files for reading.
package protocol DownloadPort: Sendable {
    func openBlob(_ access: BlobAccess, answer: @escaping Answer<any BlobPort>)
}

/// An upload to be.
package struct UploadRequest: Sendable {
    /// The media type, e.g. `image/png`.
    package var type: String
    /// Announced bytes, when known.
    package var size: UInt64?
    /// `X-Content-SHA256`, when given: 32 bytes.
    package var contentHash: [UInt8]?
    /// `Upload-Metadata` of a resumable upload, as it came.
    package var metadata: String

    package init(type: String, size: UInt64?, contentHash: [UInt8]?, metadata: String = "") {
        self.metadata = metadata
        self.type = type
        self.size = size
        self.contentHash = contentHash
    }
}

/// An upload under way. Calls come one at a time: the next after the last one's answer.
package protocol UploadPort: AnyObject, Sendable {
    /// Adds bytes; the answer is the back pressure.
    func append(_ bytes: [UInt8], answer: @escaping Answer<Void>)
    /// Adds the last bytes, makes the upload durable and registers it.
    func finish(with last: [UInt8], answer: @escaping Answer<BlobView>)
    func abandon()
}

/// How far a resumable upload is.
package struct UploadState: Sendable {
    /// Its id, and that of the file that it becomes.
    package let blob: BlobID
    package let size: UInt64
    /// Those that are durable.
    package let offset: UInt64
    /// When it is dropped unless it is finished, in milliseconds since 1970.
    package private(set) var expiresAtMs: Milliseconds?
    /// What it was created with, until it is finished.
    package private(set) var metadata = ""
    /// The file, once it is finished.
    package private(set) var file: BlobView?

    /// One under way.
    package init(
        blob: BlobID, size: UInt64, offset: UInt64, expiresAtMs: Milliseconds, metadata: String
    ) {
        (self.blob, self.size, self.offset) = (blob, size, offset)
        (self.expiresAtMs, self.metadata) = (expiresAtMs, metadata)
    }

    /// A finished one.
    package init(_ file: BlobView) {
        (blob, size, offset) = (file.blob, file.size, file.size)
        self.file = file
    }
}

/// A resumable upload, for one request.
package protocol ResumePort: Sendable {
    /// As it was when the request began.
    var state: UploadState { get }
    /// Makes at most 1 MiB more durable. With the last bytes it makes and registers the file.
    func append(_ bytes: [UInt8], at offset: UInt64, answer: @escaping Answer<UploadState>)
}

extension ServiceError {
    /// For more bytes than a resumable upload was created with.
    package static let beyondEnd = ServiceError(.tooLarge, "the body goes beyond Upload-Length")

    /// For bytes that do not go on where a resumable upload ends.
    package static func otherOffset(_ offset: UInt64) -> ServiceError {
        ServiceError(
            .conflict, field: "Upload-Offset", "the upload has \(offset) bytes; go on from there")
    }
}

/// By what right a blob is read.
package enum BlobAccess: Sendable {
    /// By a signed URL.
    case signed(MediaLink, signature: String)
    /// By its uploader.
    case user(BlobID, Identity)
}

/// What a signed URL says.
package struct MediaLink: Equatable, Sendable {
    package var blob: BlobID
    /// What shows it; nil: the link is its uploader's.
    package var place: MediaPlace?
    /// Its end, in milliseconds since 1970.
    package var expiresAtMs: Milliseconds

    package init(blob: BlobID, place: MediaPlace?, expiresAtMs: Milliseconds) {
        self.blob = blob
        self.place = place
        self.expiresAtMs = expiresAtMs
    }
}

/// A blob that may be read.
package protocol BlobPort: Sendable {
    /// What it is, without a URL.
    var view: BlobView { get }
    /// Until when the URL that opened it is good; nil when it was opened by its uploader.
    var expiresAtMs: Milliseconds? { get }
    /// Reads at most 1 MiB, checksums verified.
    func read(_ range: Range<UInt64>, answer: @escaping Answer<[UInt8]>)
    /// Fills `target` with verified bytes from `offset` on, if that needs no waiting. It succeeds
    /// only for bytes that begin at a multiple of 64 KiB, and end at one or with the file.
    func readIfCached(into target: inout MutableRawSpan, at offset: UInt64) -> Bool
    /// Passes the read barrier that opening the URL again would pass, and calls `next` with nil or
    /// with a refusal. Unlike an answer, `next` runs inline if there is nothing to wait for.
    func confirm(_ next: @escaping @Sendable (ServiceError?) -> Void)
    /// True if the URL would open the same again, by what this node knows. Behind ``confirm(_:)``,
    /// the node knows of all that was acknowledged before. False only says to open it again.
    var isCurrent: Bool { get }
}
