import ChatModel
import Encodings
import NIOHTTP1
import Session
import WireProtocol

/// A request that ``FileHandler`` answers: a well-formed transfer of a file on a kept connection.
enum FileRequest {
    /// A GET of a signed link.
    struct Download: Sendable {
        let target: String
        let access: BlobAccess
        let request: DownloadRequest
        /// What an earlier download of the same URL has left.
        let known: KnownLink?
    }

    case download(Download)
    /// A POST of a file with a known length.
    case upload(UploadRequest, token: String, answerIn: WireEncoding)

    private static let downloadPrefix = "/media/"

    /// Nil for a request that is the router's.
    init?(_ head: HTTPRequestHead, links: LinkCache?, uploadBytesMax: @autoclosure () -> UInt64) {
        let fields = head.headers
        let isUpload = head.method == .POST && head.uri == MediaCalls.uploadFile.operation.path
        // ``HTTPExchanges`` leaves `Connection` only in a connection's last request.
        guard isUpload || head.method == .GET && head.uri.hasPrefix(Self.downloadPrefix),
            head.version == .http1_1, !fields.contains(name: "connection"),
            !fields.contains(name: "transfer-encoding"),
            !fields.contains(name: RelayFields.token)
        else { return nil }
        if isUpload {
            guard let request = try? UploadRequest(fields, bytesMax: uploadBytesMax()),
                request.size != nil,
                !MediaDisposition.isEnvelope(fields.joined("content-type") ?? ""),
                let token = Exchange.bearerToken(in: fields.joined("authorization"))
            else { return nil }
            let encoding = WireEncoding.forAnswer(
                accept: fields.joined("accept"), contentType: fields.joined("content-type"))
            self = .upload(request, token: token, answerIn: encoding)
        } else {
            guard !fields.contains(name: "content-length"),
                let download = Self.download(head.uri, fields, known: links?[head.uri])
            else { return nil }
            self = .download(download)
        }
    }

    private static func download(
        _ target: String, _ fields: HTTPHeaders, known: KnownLink?
    ) -> Download? {
        if let known {
            let request = DownloadRequest(isSaved: known.isSaved, isCached: known.isCached, fields)
            return Download(target: target, access: known.access, request: request, known: known)
        }
        guard let (blob, query) = split(target),
            let access = try? DownloadRequest.signedAccess(to: blob, query)
        else { return nil }
        return Download(
            target: target, access: access, request: DownloadRequest(query, fields), known: nil)
    }

    private static func split(_ target: String) -> (BlobID, Form)? {
        let bytes = Array(target.utf8).dropFirst(downloadPrefix.utf8.count)
        guard let mark = bytes.firstIndex(of: UInt8(ascii: "?")),
            !bytes.contains(UInt8(ascii: "#")),
            let blob = BlobID(String(decoding: bytes[..<mark], as: UTF8.self))
        else { return nil }
        return (blob, Form(query: String(decoding: bytes[(mark + 1)...], as: UTF8.self)))
    }
}

extension UploadRequest {
    /// What the fields of `POST /v1/media` announce.
    init(_ fields: HTTPHeaders, bytesMax: UInt64) throws(ServiceError) {
        let size = fields.joined("content-length").flatMap { UInt64($0) }
        guard (size ?? 0) <= bytesMax else { throw MediaRoutes.tooLarge(bytesMax: bytesMax) }
        self.init(
            type: MediaDisposition.sanitized(fields.joined("content-type")), size: size,
            contentHash: try MediaRoutes.contentHash(fields))
    }
}
