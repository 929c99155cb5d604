internal import ChatModel
internal import NIOCore
internal import Synchronization

/// One HTTP request.
package struct HTTPCall: Sendable {
    /// GET, POST, …
    package var method: String
    /// Path and query, below the server's own path.
    package var path: String
    /// Bearer token, when the call needs one.
    package var token: String?
    /// The body's media type, also asked for in the answer.
    package var contentType: String
    /// The body; empty for none.
    package var body: [UInt8]
    /// The call fails when it has neither sent nor received anything for this long.
    package var timeout: Duration
    /// A file that is sent in place of ``body``.
    var upload: Upload?
    /// The part of a file that is asked for.
    var range: Range<UInt64>?
    /// True if nobody can tell whether the server carried the call out once or twice.
    var isRepeatable: Bool

    /// A body that is read piece by piece, and from its start again for each try.
    package struct Upload: Sendable {
        /// Its media type.
        package let type: String
        /// Its length in bytes.
        package let size: UInt64
        /// Returns exactly these bytes, and may block.
        package let read: @Sendable (Range<UInt64>) throws -> [UInt8]

        package init(
            type: String, size: UInt64, read: @escaping @Sendable (Range<UInt64>) throws -> [UInt8]
        ) {
            self.type = type
            self.size = size
            self.read = read
        }

        /// A body that is in memory.
        package init(_ bytes: [UInt8], type: String) {
            self.init(type: type, size: UInt64(bytes.count)) {
                Array(bytes[Int($0.lowerBound)..<Int($0.upperBound)])
            }
        }
    }

    /// A request.
    package init(
        _ method: String, _ path: String, token: String? = nil,
        contentType: String = "application/json", body: [UInt8] = [],
        timeout: Duration = .seconds(30)
    ) {
        self.method = method
        self.path = path
        self.token = token
        self.contentType = contentType
        self.body = body
        self.timeout = timeout
        isRepeatable = method == "GET"
    }

    /// True for a call that moves a file, and so may hold its connection for long.
    var isTransfer: Bool { upload != nil || range != nil }
}

/// One HTTP answer, whole.
package struct HTTPReply: Sendable {
    /// The status.
    package let status: Int
    /// The body.
    package let body: [UInt8]
}

/// Makes HTTP calls, at one address or at any node of a cluster.
package protocol HTTPCaller: Sendable {
    /// Returns the answer, whatever its status. A failure of the network is a ``ServiceError`` of
    /// code `unavailable`.
    func call(_ call: HTTPCall) async throws -> HTTPReply
}

/// One try of a call, which any thread may watch or abandon.
final class HTTPAttempt: Sendable {
    let call: HTTPCall
    let promise: EventLoopPromise<HTTPReply>
    private let state = Mutex((hasLeft: false, isAbandoned: false, progress: 0))

    init(_ call: HTTPCall, on loop: any EventLoop) {
        self.call = call
        promise = loop.makePromise()
    }

    /// False if the server certainly has not seen the request.
    var hasLeft: Bool { state.withLock { $0.hasLeft } }
    /// True if the client stopped waiting.
    var isAbandoned: Bool { state.withLock { $0.isAbandoned } }
    /// Grows with each piece that is sent or received.
    var progress: Int { state.withLock { $0.progress } }

    /// Returns false if the request may not be sent any more.
    func leave() -> Bool {
        state.withLock { state in
            if !state.isAbandoned { state.hasLeft = true }
            return state.hasLeft
        }
    }

    func advance() { state.withLock { $0.progress += 1 } }

    /// Fails the attempt and closes its connection, unless it is over.
    func abandon(_ reason: String = "no answer in time") {
        state.withLock { $0.isAbandoned = true }
        promise.fail(ServiceError(.unavailable, reason))
    }
}
