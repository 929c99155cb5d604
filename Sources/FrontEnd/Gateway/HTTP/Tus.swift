import ChatModel
import FoundationEssentials
import HTTPTypes
import Session
import WireProtocol

/// The header fields of tus 1.0, https://tus.io/protocols/resumable-upload.
enum Tus {
    static let version = MediaCalls.tusVersion
    static let pieceType = MediaCalls.tusPieceType

    static let resumable = name("Tus-Resumable")
    static let versions = name("Tus-Version")
    static let extensions = name("Tus-Extension")
    static let sizeMax = name("Tus-Max-Size")
    static let length = name("Upload-Length")
    static let offset = name("Upload-Offset")
    static let metadata = name("Upload-Metadata")
    private static let expires = name("Upload-Expires")
    private static let methodOverride = name("X-HTTP-Method-Override")

    /// Under which keys clients name the media type.
    private static let typeKeys: [Substring] = ["filetype", "type", "contentType"]

    private static func name(_ text: String) -> HTTPField.Name {
        guard let name = HTTPField.Name(text) else { preconditionFailure("\(text) is a token") }
        return name
    }

    /// The method that a request stands for. On the paths of tus, a client that cannot send PATCH
    /// or DELETE names it in a field.
    static func method(of request: HTTPRequest) throws(ServiceError) -> HTTPRequest.Method {
        guard let text = request.headerFields[methodOverride],
            request.path?.prefix(while: { $0 != "?" }).split(separator: "/")
                .starts(with: ["v1", "media", "uploads"]) == true
        else { return request.method }
        guard let method = HTTPRequest.Method(text) else {
            throw ServiceError.invalid(methodOverride.rawName, "must be a method, as PATCH")
        }
        return method
    }

    /// A field that must be there, and count.
    static func number(_ name: HTTPField.Name, in fields: HTTPFields) throws(ServiceError) -> UInt64
    {
        guard let text = fields[name], text.utf8.allSatisfy({ (0x30...0x39).contains($0) }),
            let number = UInt64(text)
        else { throw ServiceError.invalid(name.rawName, "must be a whole number of bytes") }
        return number
    }

    /// The media type in `Upload-Metadata`, which is pairs of a key and a value in Base64.
    static func type(inMetadata text: String) throws(ServiceError) -> String? {
        var values: [Substring: Data] = [:]
        for pair in text.split(separator: ",") {
            let words = pair.split(separator: " ")
            guard let key = words.first, words.count <= 2,
                key.utf8.allSatisfy({ (0x21..<0x7F).contains($0) }),
                let value = Data(base64Encoded: String(words.dropFirst().first ?? ""))
            else {
                throw ServiceError.invalid(
                    metadata.rawName, "must be pairs of a key and a value in Base64")
            }
            values[key] = value
        }
        return typeKeys.lazy.compactMap { values[$0] }.first.map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    /// How far an upload is.
    static func fields(_ state: UploadState) -> HTTPFields {
        var fields: HTTPFields = [offset: "\(state.offset)", length: "\(state.size)"]
        fields[expires] = state.expiresAtMs.map(DateField.text)
        return fields
    }
}
