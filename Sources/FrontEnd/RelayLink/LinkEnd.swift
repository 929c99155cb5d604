/// One end of the link between a relay and a node. It does no I/O: a transport hands it the frames
/// that arrive, and takes frames from it for as long as the connection has room.
///
/// The transport calls from one thread. The end wakes it, from any, when there is a frame to take.
package protocol LinkEnd: AnyObject, Sendable {
    /// Takes a frame of the other end. An error ends the link.
    func receive(_ bytes: [UInt8]) throws
    /// The next frame to send, if there is one.
    func nextFrame() -> [UInt8]?
    /// The connection is gone.
    func close()
}

/// Why one end gives a link up.
package struct LinkError: Error, Equatable, CustomStringConvertible {
    /// The reason, for the logs of both ends.
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// Every bound of one link.
package enum LinkLimits {
    /// Bytes of a frame to a node: it holds at most one frame of a client.
    package static let upwardBytesMax = 256 << 10
    /// Bytes of a frame to a relay, such as 200 changed conversations with their last messages.
    package static let downwardBytesMax = 32 << 20
    static let socketsMax = 200_000
    /// Waiting bytes above which a node drops events, and a relay what needs no answer.
    static let hintBytesMax = 16 << 20
    /// Waiting bytes above which a node refuses long answers, to all and to one user.
    static let answerBytesMax = 32 << 20
    static let userAnswerBytesMax = 4 << 20
    /// Waiting bytes above which a node gives the link up.
    static let queueBytesMax = 96 << 20
    /// What a question counts beside its bytes.
    static let questionOverhead = 512
    /// Bytes of a relay's unanswered questions, and of those of one user.
    static let askedBytesMax = 32 << 20
    static let userAskedBytesMax = 1 << 20
    /// So long a socket may take from its proof to its first list of changes.
    static let probationMs: UInt64 = 30_000
}
