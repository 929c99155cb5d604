import Bytes
import Foundation
import Gateway
import NIOCore

/// The web client's files, built into the program, so that every node serves it with nothing
/// beside it. `Tools/EmbedWebClient` generates `encoded` from the folder `Web`.
enum WebClient {
    /// The files by path, and `/files.js`. That names each of the others with its tag: the service
    /// worker imports it to fill its cache, and browsers take a change in it for a new worker.
    static let files: [String: StaticFile] = {
        var files: [String: StaticFile] = [:]
        var tags: [String] = []
        for (path, base64) in encoded {
            guard let bytes = Data(base64Encoded: base64) else {
                preconditionFailure("the build embeds files in Base64")
            }
            let file = file(path, [UInt8](bytes))
            files["/" + path] = file
            tags.append(#""\#(path)":"\#(file.tag)""#)
        }
        let list = "self.FILES = {\(tags.joined(separator: ","))};"
        files["/files.js"] = file("files.js", [UInt8](list.utf8))
        return files
    }()

    private static func file(_ path: String, _ bytes: [UInt8]) -> StaticFile {
        let gzip = Gzip.compress(bytes).flatMap { $0.count < bytes.count ? $0 : nil }
        return StaticFile(
            bytes: ByteBuffer(bytes: bytes), gzip: gzip.map { ByteBuffer(bytes: $0) },
            type: type(of: path), tag: String(Checksum.xxh3(bytes), radix: 36))
    }

    private static func type(of path: String) -> String {
        switch path.split(separator: ".").last {
        case "html": "text/html; charset=utf-8"
        case "css": "text/css; charset=utf-8"
        case "js": "text/javascript; charset=utf-8"
        case "json": "application/json"
        case "webmanifest": "application/manifest+json"
        case "svg": "image/svg+xml"
        case "png": "image/png"
        default: "application/octet-stream"
        }
    }
}
