import CLinux
import Glibc

/// What the kernel lets this process have, and do.
package enum ProcessLimits {
    /// Raises the number of files that this process may have open to the most that its user may
    /// give it; that number. Sockets count as files.
    ///
    /// Storage needs 2,400 at most and makes do with fewer: whoever opens a `ChatNode` tells it how
    /// many by `NodeConfiguration.openFilesMax`, and divides the rest among connections.
    package static func raiseOpenFiles() -> Int {
        let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        var limit = rlimit()
        // What a process has when nobody says anything else.
        guard getrlimit(resource, &limit) == 0 else { return 1_024 }
        let wanted = rlimit(rlim_cur: limit.rlim_max, rlim_max: limit.rlim_max)
        let isRaised = withUnsafePointer(to: wanted) { setrlimit(resource, $0) == 0 }
        return Int(clamping: isRaised ? wanted.rlim_cur : limit.rlim_cur)
    }

    /// The MiB that `ulimit -v` allows as address space, and `ulimit -d` as data; nil for no
    /// limit. Under a limit, the allocator reserves no more addresses on many cores than on two.
    package static func fitMemory() -> (addresses: Int?, data: Int?) {
        func megabytes(_ resource: __rlimit_resource) -> Int? {
            var limit = rlimit()
            guard getrlimit(__rlimit_resource_t(resource.rawValue), &limit) == 0,
                limit.rlim_cur != .max
            else { return nil }
            return Int(clamping: limit.rlim_cur >> 20)
        }
        let addresses = megabytes(RLIMIT_AS)
        if addresses != nil { linux_limit_arenas(16) }
        return (addresses, megabytes(RLIMIT_DATA))
    }

    /// Has the kernel write no core dump of this process: its memory holds keys and passwords.
    ///
    /// The limit is one byte, not none, since Linux ignores a limit of none where core dumps go to
    /// a program, and writes nothing anywhere at one. `PR_SET_DUMPABLE` would close `/proc/PID/fd`
    /// to the operator's own tools.
    package static func forbidCoreDumps() {
        let limit = rlimit(rlim_cur: 1, rlim_max: 1)
        let resource = __rlimit_resource_t(RLIMIT_CORE.rawValue)
        if withUnsafePointer(to: limit, { setrlimit(resource, $0) }) == 0 { return }
        // A hard limit of none cannot be raised, so the dump is at least left without any memory.
        let filter = open("/proc/self/coredump_filter", O_WRONLY | O_CLOEXEC)
        guard filter >= 0 else { return }
        _ = write(filter, "0", 1)
        close(filter)
    }
}
