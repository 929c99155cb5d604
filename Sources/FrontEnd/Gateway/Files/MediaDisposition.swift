import Bytes
import Encodings

/// How user content is shown without trusting it.
///
/// A type is *inline* only when no browser runs anything in it; SVG, HTML, PDF and everything
/// unknown are attachments. With `nosniff` the browser keeps to the stated type, and the policy
/// takes away whatever a document could do.
enum MediaDisposition {
    private static let inlineTypes: Set = [
        "image/jpeg", "image/png", "image/gif", "image/webp", "image/avif", "video/mp4",
        "video/webm", "video/ogg", "audio/mpeg", "audio/mp4", "audio/ogg", "audio/webm",
        "audio/wav", "audio/aac", "audio/flac", "text/plain",
    ]

    static let policy = "sandbox; default-src 'none'; img-src 'self'; media-src 'self'"

    /// The type without parameters, in lower case.
    static func essence(_ type: String) -> String {
        if type.utf8.allSatisfy(isTokenOrSlash) { return type }
        return String(type.prefix { $0 != ";" }).trimmingBlanks().lowercased()
    }

    /// Whether a body of this type wraps files, as forms do. A saved web page is a file, and
    /// browsers call it `multipart/related` without a boundary.
    static func isEnvelope(_ type: String) -> Bool {
        let essence = essence(type)
        guard essence.hasPrefix("multipart/") else { return false }
        return essence == "multipart/form-data" || type.lowercased().contains("boundary=")
    }

    /// `inline` or `attachment`.
    static func of(_ type: String) -> String {
        inlineTypes.contains(essence(type)) ? "inline" : "attachment"
    }

    /// The value of `Content-Disposition`, with the file's name as RFC 6266 and RFC 8187 say: once
    /// in ASCII for old programs, and once whole. A file that `isSaved` is an attachment whatever
    /// its type.
    static func field(_ type: String, name: String?, isSaved: Bool = false) -> String {
        let kind = isSaved ? "attachment" : of(type)
        guard let name, !name.isEmpty else { return kind }
        if name.utf8.allSatisfy(isPlain) { return "\(kind); filename=\"\(name)\"" }
        let plain = String(name.map { $0.asciiValue.map(isPlain) == true ? $0 : "_" })
        let field = "\(kind); filename=\"\(plain)\""
        // The marks are those of RFC 8187's `attr-char`.
        return field + "; filename*=UTF-8''" + PercentEncoding.encode(name, keeping: "!#$&+-.^_`|~")
    }

    /// The type as which the bytes of `type` are sent: none that a page of this origin could run or
    /// style itself with. SVG keeps its own: images run nothing, and its page is sandboxed.
    static func delivered(_ type: String) -> String {
        let essence = essence(type)
        if inlineTypes.contains(essence) { return type }
        // Searching by characters would take longer than reading a short file.
        let bytes = Array(essence.utf8)
        func has(_ word: String) -> Bool {
            let first = word.utf8.first
            return bytes.indices.contains {
                bytes[$0] == first && bytes[$0...].starts(with: word.utf8)
            }
        }
        let runs =
            ["javascript", "ecmascript", "jscript", "livescript"].contains(where: has)
            || ["text/html", "application/xhtml+xml", "text/css", "text/xsl", "application/wasm"]
                .contains(essence)
        return runs ? "application/octet-stream" : type
    }

    /// A type that may stand in a header: token/token with parameters of printable ASCII, at most
    /// 128 bytes. Anything else becomes `application/octet-stream`.
    static func sanitized(_ type: String?) -> String {
        let bare = essence(type ?? "").utf8
        guard let type, type.utf8.count <= 128,
            type.utf8.allSatisfy({ $0 >= 0x20 && $0 < 0x7F }),
            bare.split(separator: UInt8(ascii: "/")).count == 2,
            bare.count(where: { $0 == UInt8(ascii: "/") }) == 1, bare.allSatisfy(isTokenOrSlash)
        else { return "application/octet-stream" }
        return type
    }

    /// Whether a byte of a name may stand between quotes as it is.
    private static func isPlain(_ byte: UInt8) -> Bool {
        (0x20..<0x7F).contains(byte) && !#""\%/"#.utf8.contains(byte)
    }

    private static func isTokenOrSlash(_ byte: UInt8) -> Bool {
        switch byte {
        case 0x30...0x39, 0x61...0x7A: true
        case 0x21, 0x23...0x27, 0x2A, 0x2B, 0x2D, 0x2E, 0x2F, 0x5E, 0x5F, 0x60, 0x7C, 0x7E: true
        default: false
        }
    }
}
