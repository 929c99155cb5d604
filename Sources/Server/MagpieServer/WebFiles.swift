import Bytes
import Encodings
import Foundation
import Gateway
import NIOCore
import Synchronization
import WebClient

/// The web client's files as the gateway serves them.
enum WebFiles {
    /// The files by path, with `/files.js`.
    static let files = embedded.merging(workerFiles(for: embedded)) { $1 }

    private static let embedded = Dictionary(
        uniqueKeysWithValues: EmbeddedFile.all.map {
            ("/" + $0.path, file($0.path, $0.bytes, gzip: $0.gzip))
        })

    /// The latest answer of ``files(naming:)``.
    private static let named = Mutex((nodeURLs: [String](), files: [String: StaticFile]()))

    /// The files that differ in a cluster. The page names the nodes, so that it knows them before
    /// anybody signs in. Its tag changes with them, so the service worker renews its copy of the
    /// page, and with it the page's policy.
    static func files(naming nodeURLs: [String]) -> [String: StaticFile] {
        named.withLock { named in
            if named.nodeURLs != nodeURLs {
                let page = ["/index.html": page(naming: nodeURLs)]
                let worker = workerFiles(for: embedded.merging(page) { $1 })
                named = (nodeURLs, page.merging(worker) { $1 })
            }
            return named.files
        }
    }

    private static func page(naming nodeURLs: [String]) -> StaticFile {
        let urls = nodeURLs.map { PercentEncoding.encode($0, keeping: "%+-./:@[]_~") }
        let plain = embedded["/index.html"].map { String(buffer: $0.bytes) } ?? ""
        let text = plain.replacing(
            #"name="nodes" content="""#,
            with: #"name="nodes" content="\#(urls.joined(separator: " "))""#)
        return file("index.html", [UInt8](text.utf8))
    }

    /// The list of `files`, and the decrypting worker with that list's tag in a comment. Chromium
    /// fails to renew a module worker of which only an import has changed.
    private static func workerFiles(for files: [String: StaticFile]) -> [String: StaticFile] {
        let (list, path) = (list(files), "/decrypting-worker.js")
        guard let plain = files[path] else { preconditionFailure("the client has \(path)") }
        // The worker looks for the listed tag inside the served one.
        let worker = StaticFile(
            bytes: ByteBuffer(string: String(buffer: plain.bytes) + "// \(list.tag)\n"), gzip: nil,
            type: type(of: path), tag: plain.tag + list.tag)
        return ["/files.js": list, path: worker]
    }

    /// `/files.js` names each of the other files with its tag. The service worker imports it to
    /// fill its cache, and browsers take a change in it for a new worker.
    private static func list(_ files: [String: StaticFile]) -> StaticFile {
        let tags = files.map { #""\#($0.key.dropFirst())":"\#($0.value.tag)""# }.sorted()
        return file("files.js", [UInt8]("self.FILES = {\(tags.joined(separator: ","))};".utf8))
    }

    private static func file(_ path: String, _ bytes: [UInt8], gzip: [UInt8]? = nil) -> StaticFile {
        let gzip = (gzip ?? Gzip.compress(bytes)).flatMap { $0.count < bytes.count ? $0 : nil }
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
