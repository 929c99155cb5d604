import Foundation
package import Logging
package import Platform
import Synchronization

/// What lines of the log look like.
package enum LogFormat: String, CaseIterable, Sendable {
    /// For people: time, level, message, `key=value`.
    case text
    /// For programs: an object in each line.
    case json
}

/// Where all loggers of the process write, and from which level on. What is set here holds for
/// every logger from the next line on, except for those that were given a level of their own.
package final class LogOutput: Sendable {
    /// The log of the server.
    package static let standardError = LogOutput { line in
        try? FileHandle.standardError.write(contentsOf: Data(line.utf8))
    }

    private static let levels = Logger.Level.allCases

    private let clock: any Clock
    /// An index of `levels`. Each statement that may log asks for it, so it takes no lock.
    private let levelIndex: Atomic<Int>
    /// Held while a line is written, so that lines do not run into each other.
    private let format = Mutex(LogFormat.text)
    private let write: @Sendable (String) -> Void

    /// A log whose lines, each with its line feed, go to `write` one at a time.
    package init(clock: any Clock = LinuxClock(), write: @escaping @Sendable (String) -> Void) {
        self.clock = clock
        self.write = write
        levelIndex = Atomic(Self.levels.firstIndex(of: .notice) ?? 0)
    }

    /// From which level on there are lines.
    package var level: Logger.Level {
        get { Self.levels[levelIndex.load(ordering: .relaxed)] }
        set { levelIndex.store(Self.levels.firstIndex(of: newValue) ?? 0, ordering: .relaxed) }
    }

    /// What lines look like from now on.
    package func use(_ format: LogFormat) { self.format.withLock { $0 = format } }

    /// A handler for `LoggingSystem.bootstrap`.
    package func handler() -> any LogHandler { LineLogHandler(output: self) }

    fileprivate func log(_ event: LogEvent, _ metadata: Logger.Metadata) {
        let line = LogLine(
            milliseconds: clock.wallMilliseconds(), level: event.level, message: "\(event.message)",
            metadata: metadata)
        format.withLock { format in
            write((format == .json ? line.json : line.text) + "\n")
        }
    }
}

/// One logger's part: its metadata, and a level when it was given one.
private struct LineLogHandler: LogHandler {
    let output: LogOutput
    var metadata: Logger.Metadata = [:]
    var metadataProvider: Logger.MetadataProvider?
    private var ownLevel: Logger.Level?

    init(output: LogOutput) { self.output = output }

    var logLevel: Logger.Level {
        get { ownLevel ?? output.level }
        set { ownLevel = newValue }
    }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        var all = metadata
        if let provided = metadataProvider?.get() { all.merge(provided) { $1 } }
        if let given = event.metadata { all.merge(given) { $1 } }
        if let error = event.error { all["error"] = "\(error)" }
        output.log(event, all)
    }
}
