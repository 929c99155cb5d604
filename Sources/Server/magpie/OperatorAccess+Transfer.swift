import AsyncHTTPClient
import ChatModel
import Foundation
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

    /// Makes a call whose body and answer are bytes. Blocks.
    func exchange<Output>(_ call: ClientCall<Output>) throws -> Output {
        let body = ByteBuffer(bytes: call.body?(.binary) ?? [])
        return try call.decode(Array(post(call.target, .bytes(body), type: nil)), .binary)
    }

    /// Posts a file. Blocks.
    func upload(
        _ call: ClientCall<BlobView>, type: String, size: UInt64,
        next: @escaping () throws -> [UInt8]?
    ) throws -> BlobID {
        let source = Source(next)
        let pieces = AsyncThrowingStream(unfolding: source.read)
        do {
            let body = try post(
                call.target, .stream(pieces, length: .known(Int64(clamping: size))), type: type)
            guard let blob = try? call.output(of: body).blob else {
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
        let code = ProblemCodec.refusal(json: Array(answer))?.code
        // A proxy in front of a node that restarts has no such answer.
        throw ServiceError(
            code ?? (status > 500 ? .unavailable : .internal), Self.reason(status, answer))
    }

    /// Hands the body of a good answer to `take` as it comes.
    func download(_ request: ClientCall<Void>, take: @escaping (Data) throws -> Void) async throws {
        let (status, body) = try await call(
            request.target, method: request.method, body: nil, seconds: 60, take: take)
        guard status == 200 else { throw CommandFailure(Self.reason(status, body)) }
    }

    /// Where people reach the server, as far as it knows.
    func outsideURL() async throws -> String {
        try await ask(ClusterCalls.server()).url ?? url
    }
}
