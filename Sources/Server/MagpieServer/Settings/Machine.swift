import Foundation

/// What the process may use of the machine: all of it, unless its affinity or a control group
/// allows less.
///
/// SwiftNIO's count of cores would not do: it ignores the affinity, and goes by a quota even if the
/// set of cores is smaller.
struct Machine: Sendable, Equatable {
    /// A quota that ends in a fraction is rounded up.
    var cores: Int
    var megabytes: Int

    /// The machine as this process finds it.
    static var present: Machine {
        let whole = Machine(
            cores: max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))),
            megabytes: Int(clamping: ProcessInfo.processInfo.physicalMemory) >> 20)
        return whole.limited(process: "/proc/self", groups: "/sys/fs/cgroup")
    }

    /// What is left for a process, by its folder in `/proc` and the root of the control groups.
    func limited(process: String, groups root: String) -> Machine {
        let groups = ControlGroups(list: Self.text(process + "/cgroup"), root: root)
        let quotas = groups.folders(of: "cpu").compactMap(Self.quota)
        let bytes = groups.folders(of: "memory").flatMap { folder in
            Self.numbers(folder + "/memory.max") + Self.numbers(folder + "/memory.limit_in_bytes")
        }
        let affinity = Self.affinity(in: Self.text(process + "/status")) ?? cores
        return Machine(
            cores: quotas.reduce(min(cores, affinity), min),
            megabytes: bytes.map { $0 >> 20 }.reduce(megabytes, min))
    }

    /// The cores that a group's quota amounts to. Without a quota, version 2 of control groups says
    /// `max` and version 1 says -1.
    private static func quota(in folder: String) -> Int? {
        let files = ["cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us"]
        let found = files.flatMap { numbers(folder + "/" + $0) }
        guard found.count == 2, found[0] > 0, found[1] > 0 else { return nil }
        return (found[0] - 1) / found[1] + 1
    }

    /// How many cores the process may run on. `taskset` and the controller `cpuset` both show here.
    private static func affinity(in status: String) -> Int? {
        let name = "Cpus_allowed:"
        guard let line = status.split(separator: "\n").first(where: { $0.hasPrefix(name) }) else {
            return nil
        }
        let digits = line.dropFirst(name.count).compactMap(\.hexDigitValue)
        let count = digits.reduce(0) { $0 + $1.nonzeroBitCount }
        return count > 0 ? count : nil
    }

    private static func numbers(_ path: String) -> [Int] {
        text(path).split(whereSeparator: \.isWhitespace).compactMap { Int($0) }
    }

    private static func text(_ path: String) -> String {
        (try? String(contentsOfFile: path, encoding: .utf8)) ?? ""
    }
}

/// The control groups of a process, in both versions.
private struct ControlGroups {
    /// The text of `/proc/PID/cgroup`.
    let list: String
    let root: String

    /// The folders in which a controller may limit the process: those of its groups, and of all
    /// groups around them. A container often sees only the outermost.
    func folders(of controller: Substring) -> [String] {
        list.split(separator: "\n").flatMap { line -> [String] in
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3,
                fields[1].isEmpty || fields[1].split(separator: ",").contains(controller)
            else { return [] }
            let top = fields[1].isEmpty ? root : "\(root)/\(controller)"
            let path = fields[2].split(separator: "/").map(String.init)
            return (0...path.count).map { ([top] + path[..<$0]).joined(separator: "/") }
        }
    }
}
