package import ChatModel

/// The time at which the sessions of one event loop propose the marks that are coming now.
///
/// The members of a group answer a message within a fraction of a second. If each session waited
/// its own ``SessionLimits/markMs``, their marks would reach the log in many entries, each with a
/// sync and a run to all members. So the first mark opens a window, and later ones wait only until
/// its end. A full window takes no more, which keeps a busy loop's bursts short.
package struct MarkWindow: Sendable {
    static let marksMax: Int = 256

    private let lengthMs: Milliseconds = SessionLimits().markMs
    private var endMs: Milliseconds = 0
    private var count: Int = 0

    package init() {}

    /// Counts the marks of a frame, and returns when they are due.
    package mutating func join(marks: Int, at nowMs: Milliseconds) -> Milliseconds {
        if nowMs >= endMs || count >= Self.marksMax { (endMs, count) = (nowMs &+ lengthMs, 0) }
        count += marks
        return endMs
    }
}
