import Foundation
import MagpieServer
import Platform

extension FileHandle {
    /// Writes at once. `write(_:)` would trap on a closed pipe or a full disk.
    func show(_ text: String) { try? write(contentsOf: Data(text.utf8)) }
}

/// Progress and questions go to standard error: standard output has the result.
func say(_ message: String) {
    FileHandle.standardError.show("\(message)\n")
}

/// `1 file`, `2 files`.
func counted(_ count: some BinaryInteger, _ noun: String) -> String {
    "\(count) \(noun)\(count == 1 ? "" : "s")"
}

/// Bytes for people.
func sized(_ bytes: UInt64) -> String {
    bytes < 10_000_000 ? "\((bytes + 999) / 1_000) kB" : megabytes(bytes)
}

/// Tells of long work every two seconds.
struct Progress {
    /// For the caller to count.
    var bytes: UInt64 = 0
    private var lastNs = LinuxClock().monotonicNanoseconds()

    mutating func show(_ line: (_ bytes: String) -> String) {
        let nowNs = LinuxClock().monotonicNanoseconds()
        guard nowNs - lastNs >= 2_000_000_000 else { return }
        lastNs = nowNs
        say(line(sized(bytes)).escaped)
    }
}
