import Foundation
import Glibc

/// A control group below this process's own, which limits what the process allocates and reads
/// into the page cache from now on.
struct MemoryGroup {
    let limitBytes: Int
    private let parent: String
    private let own: String

    /// Moves the process into a new group; nil where it may not make one.
    init?(limitBytes: Int) {
        // cgroups(7): each line is "number:controllers:path", and version 2 names no controllers.
        let lines = Files.lines("/proc/self/cgroup").map {
            $0.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
        }
        guard
            let line = lines.first(where: { $0.count == 3 && $0[1] == "memory" })
                ?? lines.first(where: { $0.count == 3 && $0[1].isEmpty })
        else { return nil }
        self.limitBytes = limitBytes
        parent = "/sys/fs/cgroup/\(line[1])\(line[2])"
        own = parent + "/magpie-bench-\(getpid())"
        guard mkdir(own, 0o755) == 0 else { return nil }
        let limit = line[1].isEmpty ? "memory.max" : "memory.limit_in_bytes"
        guard Self.set("\(own)/\(limit)", to: limitBytes),
            Self.set(own + "/cgroup.procs", to: Int(getpid()))
        else {
            rmdir(own)
            return nil
        }
    }

    /// Moves the process back, and removes the group.
    func leave() {
        _ = Self.set(parent + "/cgroup.procs", to: Int(getpid()))
        rmdir(own)
    }

    private static func set(_ path: String, to number: Int) -> Bool {
        let descriptor = open(path, O_WRONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        let text = String(number)
        return write(descriptor, text, text.utf8.count) == text.utf8.count
    }
}
