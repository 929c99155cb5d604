import Foundation
import Platform
import Synchronization

/// A folder that is removed with its owner.
final class TemporaryFolder: Sendable {
    let path = FileManager.default.temporaryDirectory.path + "/magpie-\(UUID())"

    deinit { try? FileManager.default.removeItem(atPath: path) }

    /// Writes a file, with the folders that lead to it, and returns its path.
    @discardableResult
    func write(_ name: String, _ text: String) throws -> String {
        let file = URL(fileURLWithPath: "\(path)/\(name)")
        try FileManager.default.createDirectory(
            at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try text.write(to: file, atomically: true, encoding: .utf8)
        return file.path
    }
}

/// Collects what callbacks are given.
final class Recorder<Item: Sendable>: Sendable {
    private let items = Mutex<[Item]>([])

    func add(_ item: Item) { items.withLock { $0.append(item) } }

    /// What was added since the last call.
    func take() -> [Item] {
        items.withLock { items in
            defer { items = [] }
            return items
        }
    }
}

struct StoppedClock: Platform.Clock {
    var wallMs: WallMilliseconds = 0

    func monotonicNanoseconds() -> UInt64 { 7_000_999 }
    func wallMilliseconds() -> WallMilliseconds { wallMs }
}
