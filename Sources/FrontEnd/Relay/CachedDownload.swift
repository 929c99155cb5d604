import AsyncHTTPClient
import ChatModel
import HummingbirdCore
import NIOCore
import NIOHTTP1
import RelayCache
import Synchronization

/// A download whose head comes from the node and whose body from the cache. The node gets the
/// client's own request as a `HEAD`, so it alone decides on rights, ranges and fields.
final class CachedDownload: FileOrigin {
    private static let notGranted = ServiceError(
        .unavailable, "the server does not give the file", reason: "not_granted")

    private let call: UpstreamCall
    private let granted = Mutex<(head: HTTPClientResponse, range: Range<UInt64>)?>(nil)

    init(_ call: UpstreamCall) { self.call = call }

    /// Nil if the node's answer has no bytes of the file; the client is then to get its own words.
    func respond(with blob: BlobID, from cache: FileCache) async throws -> Response? {
        let download: FileCache.Download
        do {
            download = try await Self.awaiting { cache.open(blob, at: self, answer: $0) }
        } catch let error as ServiceError where error == Self.notGranted {
            return nil
        }
        guard let (head, range) = granted.withLock({ $0 }) else { return nil }
        let body = ResponseBody(contentLength: range.count) { writer in
            var rest = range
            while let offset = rest.first {
                let bytes = try await Self.awaiting { download.read(at: offset, answer: $0) }
                if bytes.isEmpty { throw Self.notGranted }
                try await writer.write(ByteBuffer(bytes: bytes.prefix(rest.count)))
                rest = rest.dropFirst(bytes.count)
            }
            try await writer.finish(nil)
        }
        return UpstreamCall.response(head, body: body)
    }

    func authorize(answer: @escaping Answer<UInt64>) {
        Self.answering(answer) { [self] in
            var call = call
            call.request.method = .HEAD
            let head = try await call.send()
            guard let (range, size) = Self.extent(of: head) else { throw Self.notGranted }
            granted.withLock { $0 = (head, range) }
            return size
        }
    }

    func fetch(_ range: Range<UInt64>, answer: @escaping Answer<[UInt8]>) {
        Self.answering(answer) { [self] in
            var call = call
            for name in ["if-range", "if-none-match"] { call.request.headers.remove(name: name) }
            // A proxy before the node must not compress what other clients will get.
            call.request.headers.remove(name: "accept-encoding")
            call.request.headers.replaceOrAdd(
                name: "range", value: "bytes=\(range.lowerBound)-\(range.upperBound - 1)")
            let part = try await call.send()
            guard Self.extent(of: part)?.range == range else { throw Self.notGranted }
            return [UInt8](buffer: try await part.body.collect(upTo: range.count))
        }
    }

    /// Which bytes of how many an answer stands for.
    private static func extent(of answer: HTTPClientResponse) -> (
        range: Range<UInt64>, size: UInt64
    )? {
        func numbers(_ name: String) -> [UInt64] {
            (answer.headers.first(name: name) ?? "").split { !$0.isNumber }.compactMap {
                UInt64($0)
            }.filter { $0 <= Int.max }
        }
        if answer.headers.contains(name: "content-encoding") { return nil }
        if answer.status.code == 200 { return numbers("content-length").first.map { (0..<$0, $0) } }
        let part = numbers("content-range")
        guard answer.status.code == 206, part.count == 3, part[0] <= part[1], part[1] < part[2]
        else { return nil }
        return (part[0]..<(part[1] + 1), part[2])
    }

    private static func awaiting<Value: Sendable>(_ call: (@escaping Answer<Value>) -> Void)
        async throws -> Value
    {
        try await withCheckedThrowingContinuation { continuation in
            call { continuation.resume(with: $0) }
        }
    }

    private static func answering<Value: Sendable>(
        _ answer: @escaping Answer<Value>, _ work: @escaping @Sendable () async throws -> Value
    ) {
        Task {
            do { answer(.success(try await work())) } catch {
                answer(.failure(error as? ServiceError ?? notGranted))
            }
        }
    }
}
