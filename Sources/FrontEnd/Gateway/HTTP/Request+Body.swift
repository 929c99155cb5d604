import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore
import Session

extension Request {
    /// The whole body, within the limit. A long one counts against the ``BacklogBudget``.
    func wholeBody(upTo bytesMax: Int, _ context: GatewayContext) async throws -> [UInt8] {
        var tooLarge: ServiceError {
            ServiceError(.tooLarge, "the body is above \(bytesMax) bytes")
        }
        let length = headers[.contentLength].flatMap(UInt64.init)
        if length ?? 0 > bytesMax { throw tooLarge }
        if length ?? .max > BacklogBudget.shortBytesMax {
            StallHandler.countRequest(of: context.channel)
        }
        return try await Self.receiving {
            do {
                return [UInt8](buffer: try await body.collect(upTo: bytesMax))
            } catch is NIOTooManyBytesError {
                throw tooLarge
            }
        }
    }

    /// Runs what takes a request's body. What fails there beside our own refusals is the client's
    /// doing, as a connection that breaks off or chunks that are none.
    static func receiving<Value>(_ read: () async throws -> Value) async throws -> Value {
        do {
            return try await read()
        } catch  where error is ServiceError || error is any HTTPResponseError {
            throw error
        } catch {
            throw ServiceError.brokenBody
        }
    }
}

extension ServiceError {
    static let brokenBody = ServiceError(.invalidArgument, "the body breaks off, or is no HTTP")
}
