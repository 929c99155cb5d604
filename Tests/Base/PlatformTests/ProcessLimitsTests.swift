import Glibc
import Testing

@testable import Platform

/// What the process asks of the kernel for itself.
@Suite struct ProcessLimitsTests {
    @Test("As many files may be open as the system allows")
    func openFiles() {
        let allowed = ProcessLimits.raiseOpenFiles()
        let limit = Self.limit(RLIMIT_NOFILE)
        #expect(limit.rlim_cur == limit.rlim_max && allowed == Int(clamping: limit.rlim_cur))
    }

    @Test("No core dump is written, to a file or a program")
    func coreDumps() {
        let hadNone = Self.limit(RLIMIT_CORE).rlim_max == 0
        ProcessLimits.forbidCoreDumps()
        let limit = Self.limit(RLIMIT_CORE)
        #expect(limit.rlim_cur == (hadNone ? 0 : 1) && limit.rlim_max == limit.rlim_cur)
    }

    @Test("Too many open files are a shortage, but not for a sync", arguments: [EMFILE, ENFILE])
    func descriptors(code: Int32) {
        let error = DiskError(.init(errno: code), "open", "/a")
        #expect(error.shortage == .openFiles && error.isWaitedOut)
        #expect("\(error)" == "open /a: too many open files")
        #expect(DiskError(.init(errno: code), "fsync", "/a").shortage == nil)
    }

    private static func limit(_ resource: __rlimit_resource) -> rlimit {
        var limit = rlimit()
        getrlimit(__rlimit_resource_t(resource.rawValue), &limit)
        return limit
    }
}
