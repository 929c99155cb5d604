import HTTPTypes
import Hummingbird
package import NIOCore

/// A file of the web client, held in memory.
package struct StaticFile: Sendable {
    /// The content.
    package var bytes: ByteBuffer
    /// The same, compressed; nil when that gains nothing.
    package var gzip: ByteBuffer?
    /// MIME type.
    package var type: String
    /// Names the content; stands between quotes in the entity tag.
    package var tag: String

    package init(bytes: ByteBuffer, gzip: ByteBuffer? = nil, type: String, tag: String) {
        self.bytes = bytes
        self.gzip = gzip
        self.type = type
        self.tag = tag
    }

    /// The file, compressed where the browser takes it, or 304.
    func response(to request: Request, isSecure: Bool, origins: Origins) -> Response {
        let compressed = Self.takesGzip(request.headers[values: .acceptEncoding]) ? gzip : nil
        let etag = compressed == nil ? "\"\(tag)\"" : "\"\(tag)-gzip\""
        var fields: HTTPFields = [
            .contentType: type, .eTag: etag, .cacheControl: "no-cache",
            .xContentTypeOptions: "nosniff", .vary: "Accept-Encoding",
        ]
        if isSecure { fields[.strictTransportSecurity] = "max-age=31536000" }
        if type.hasPrefix("text/html") {
            fields[.contentSecurityPolicy] = PagePolicy.text(for: origins)
            if let name = HTTPField.Name("Referrer-Policy") { fields[name] = "no-referrer" }
        }
        if EntityTag.matches(request.headers[.ifNoneMatch], etag) {
            return Response(status: .notModified, headers: fields)
        }
        if compressed != nil { fields[.contentEncoding] = "gzip" }
        return Response(
            status: .ok, headers: fields, body: ResponseBody(byteBuffer: compressed ?? bytes))
    }

    /// Whether `Accept-Encoding` names gzip, and not with `q=0`.
    static func takesGzip(_ headers: [String]) -> Bool {
        headers.flatMap { $0.split(separator: ",") }.contains { element in
            let parts = element.lowercased().split(separator: ";").map { $0.trimmingBlanks() }
            guard let name = parts.first, name == "gzip" || name == "x-gzip" else { return false }
            return !parts.dropFirst().contains { part in
                part.hasPrefix("q=") && part.dropFirst(2).allSatisfy { $0 == "0" || $0 == "." }
            }
        }
    }
}
