import AsyncHTTPClient
import ChatModel
import Foundation
import Gateway
import MagpieServer
import NIOCore
import Platform
import Synchronization
import WireProtocol

/// Calls that move much data. Those that block throw a ``ServiceError`` when the server refuses or
/// is away, so that the caller can decide to wait.
extension OperatorAccess {
    /// Reads a file for one request at a time.
    // The thread that owns `next` waits meanwhile.
    private final class Source: @unchecked Sendable {
        let next: () throws -> [UInt8]?
        let failure = Mutex<(any Error)?>(nil)

        init(_ next: @escaping () throws -> [UInt8]?) { self.next = next }

        func read() async throws -> ByteBuffer? {
            do {
                return try await Blocking.run { try self.next() }.map(ByteBuffer.init(bytes:))
            } catch {
                failure.withLock { $0 = error }
                throw error
            }
        }
    }

    /// Posts bytes and returns those of the answer. Blocks.
    func exchange(_ path: String, _ bytes: [UInt8]) throws -> [UInt8] {
        Array(try post(path, .bytes(ByteBuffer(bytes: bytes)), type: nil))
    }

    /// Posts a file. Blocks.
    func upload(
        _ path: String, type: String, size: UInt64, next: @escaping () throws -> [UInt8]?
    ) throws -> BlobID {
        let source = Source(next)
        let pieces = AsyncThrowingStream(unfolding: source.read)
        do {
            let body = try post(
                path, .stream(pieces, length: .known(Int64(clamping: size))), type: type)
            guard let blob = HTTPAnswerDecoder.uploadedBlob(json: Array(body)) else {
                throw CommandFailure("the answer is not that of a Magpie server")
            }
            return blob
        } catch {
            throw source.failure.withLock { $0 } ?? error
        }
    }

    private func post(_ path: String, _ body: HTTPClientRequest.Body, type: String?) throws -> Data
    {
        let (status, answer) = try Blocking.wait {
            do {
                return try await call(path, method: "POST", body: body, type: type, seconds: 7_200)
            } catch let failure as CommandFailure {
                throw ServiceError(.unavailable, failure.description)
            }
        }
        if (200..<300).contains(status) { return answer }
        let code = HTTPAnswerDecoder.refusal(json: Array(answer))?.code
        // A proxy in front of a node that restarts has no such answer.
        throw ServiceError(
            code ?? (status > 500 ? .unavailable : .internal), Self.reason(status, answer))
    }

    /// Hands the body of a good answer to `take` as it comes.
    func download(_ path: String, take: @escaping (Data) throws -> Void) async throws {
        let (status, body) = try await call(path, method: "GET", body: nil, seconds: 60, take: take)
        guard status == 200 else { throw CommandFailure(Self.reason(status, body)) }
    }

    /// Where people reach the server, as far as it knows.
    func outsideURL() async throws -> String {
        try ServerSummary(body: await ask(.server)).url ?? url
    }
}
