import NodeCore
import Platform
import Testing

@testable import MagpieServer

@Suite struct MachineTests {
    private let root = TemporaryFolder()

    /// What a process may use of 64 cores and 64 GB, when the kernel shows these files.
    private func machine(_ files: [String: String]) throws -> Machine {
        for (name, text) in files { try root.write(name, text) }
        return Machine(cores: 64, megabytes: 65_536)
            .limited(process: root.path + "/self", groups: root.path + "/groups")
    }

    private func plan(cores: Int, megabytes: Int = 65_536, flags: [String: [String]] = [:]) throws
        -> ThreadPlan
    {
        let configuration = try ServerSettings.Source(flags: flags).read().resolved
        return ThreadPlan(configuration, on: Machine(cores: cores, megabytes: megabytes))
    }

    @Test("Without limits, the process has the whole machine")
    func whole() throws {
        #expect(try machine([:]) == Machine(cores: 64, megabytes: 65_536))
        let open = [
            "self/cgroup": "2:memory:/\n1:cpu:/\n0::/a\n", "groups/a/cpu.max": "max 100000\n",
            "groups/a/memory.max": "max\n", "groups/cpu/cpu.cfs_quota_us": "-1\n",
            "groups/cpu/cpu.cfs_period_us": "100000\n",
            "groups/memory/memory.limit_in_bytes": "9223372036854771712\n",
        ]
        #expect(try machine(open) == Machine(cores: 64, megabytes: 65_536))
        #expect(Machine.present.cores > 0 && Machine.present.megabytes > 0)
    }

    @Test("In version 2, the smallest limit of the group and those around it counts")
    func version2() throws {
        let files = [
            "self/cgroup": "0::/a/b\n", "groups/a/b/cpu.max": "800000 100000\n",
            "groups/a/cpu.max": "125000 50000\n", "groups/a/b/memory.max": "max\n",
            "groups/a/memory.max": "1073741824\n", "groups/other/cpu.max": "100000 100000\n",
        ]
        #expect(try machine(files) == Machine(cores: 3, megabytes: 1_024))
        #expect(try machine(["self/cgroup": "0::/\n"]) == Machine(cores: 64, megabytes: 65_536))
    }

    @Test("In version 1, a container finds its limits at the root of each controller")
    func version1() throws {
        let files = [
            "self/cgroup": "5:cpuset:/x\n4:memory:/docker/1f\n3:cpu,cpuacct:/docker/1f\n",
            "groups/cpu/cpu.cfs_quota_us": "50000\n", "groups/cpu/cpu.cfs_period_us": "100000\n",
            "groups/memory/memory.limit_in_bytes": "268435456\n",
        ]
        #expect(try machine(files) == Machine(cores: 1, megabytes: 256))
    }

    @Test("The affinity counts where it allows less than the quota")
    func affinity() throws {
        let files = [
            "self/status": "Name:\tmagpie\nCpus_allowed:\t00000001,000000f0\nCpus_allowed_list:\t4",
            "self/cgroup": "0::/\n", "groups/cpu.max": "800000 100000\n",
        ]
        #expect(try machine(files).cores == 5)
        #expect(try machine(["groups/cpu.max": "400000 100000\n"]).cores == 4)
    }

    @Test("Limits that make no sense are passed over", arguments: ["0 0", "5 0", "-3 1", "x", ""])
    func nonsense(quota: String) throws {
        let files = [
            "self/cgroup": "0::/\nnonsense\n", "self/status": "Cpus_allowed:\t0\n",
            "groups/cpu.max": quota,
        ]
        #expect(try machine(files).cores == 64)
    }

    @Test(
        "Threads grow with the cores",
        arguments: [
            (1, [1, 2, 2, 2, 2, 2, 2]), (2, [1, 2, 2, 2, 2, 2, 2]), (8, [4, 8, 4, 4, 4, 8, 2]),
            (32, [16, 16, 16, 16, 8, 8, 4]), (512, [64, 16, 16, 16, 8, 8, 4]),
        ])
    func threads(cores: Int, expected: [Int]) throws {
        let plan = try plan(cores: cores)
        let pools = plan.pools
        let found = [
            plan.eventLoops, pools.reads, pools.searches, pools.hashes, pools.uploads,
            pools.fileReads, pools.fileWrites,
        ]
        #expect(found == expected)
        #expect(pools.reads + pools.searches + pools.fileReads + 16 < EpochGate.guardsMax)
    }

    @Test(
        "Password hashes take at most an eighth of the memory, or one lane",
        arguments: [(64, 1), (255, 1), (256, 2), (1_024, 8)])
    func hashes(megabytes: Int, lanes: Int) throws {
        #expect(try plan(cores: 32, megabytes: megabytes).pools.hashes == lanes)
    }

    @Test("Settings take the place of what is found")
    func settings() throws {
        let large = try plan(cores: 2, flags: ["cores": ["32"]])
        #expect(large.eventLoops == 16 && large.pools.reads == 16)
        let loops = try plan(cores: 2, flags: ["eventLoops": ["3"]])
        #expect(loops.eventLoops == 3 && loops.pools.reads == 2)
    }
}
