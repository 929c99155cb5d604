import Foundation

/// How much memory the process can have.
enum MachineMemory {
    /// Megabytes of the machine, or of its control group when that allows less.
    static var megabytes: Int {
        let groups = (try? String(contentsOfFile: "/proc/self/cgroup", encoding: .utf8)) ?? ""
        let machine = Int(clamping: ProcessInfo.processInfo.physicalMemory)
        return min(machine, limit(of: groups, under: "/sys/fs/cgroup") ?? machine) >> 20
    }

    /// The smallest limit, in bytes, of the groups that `/proc/self/cgroup` names and of those
    /// around them, as the kernel shows them under `root`; nil when there is none.
    static func limit(of groups: String, under root: String) -> Int? {
        var limits: [Int] = []
        for line in groups.split(separator: "\n") {
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3 else { continue }
            let (folder, file): (String, String)
            switch fields[1] {
            case "": (folder, file) = (root, "memory.max")
            case "memory": (folder, file) = (root + "/memory", "memory.limit_in_bytes")
            default: continue
            }
            var path = fields[2].split(separator: "/")
            while true {
                let name = ([folder] + path.map(String.init) + [file]).joined(separator: "/")
                let text = try? String(contentsOfFile: name, encoding: .utf8)
                if let limit = text.flatMap({ Int($0.prefix(while: \.isWholeNumber)) }) {
                    limits.append(limit)
                }
                if path.popLast() == nil { break }
            }
        }
        return limits.min()
    }
}
