import Testing

@testable import MagpieBench

struct CostTests {
    /// As callgrind writes it. `malloc` is called 7 + 2 times, and its kin 3 + 5 + 1 times.
    private let profile = """
        # callgrind format
        version: 1
        events: Ir
        summary: 999

        ob=/usr/lib/libswiftCore.so
        fl=???
        fn=swift_slowAlloc
        0 120
        cob=/usr/lib/libmimalloc.so.2.0
        cfi=???
        cfn=malloc
        calls=7 0
        0 98
        cfn=malloc_size
        calls=100 0
        0 40
        cfn=posix_memalign
        calls=3 0
        0 60

        fn=posix_memalign
        0 9
        cfn=mi_posix_memalign
        calls=3 0
        0 51

        fn=mi_posix_memalign
        cfn=mi_malloc_aligned
        calls=3 0
        0 30

        fn=$s5Bytes6mallocyyF'2
        cfn=malloc'2
        calls=2 0
        0 28
        cfn=operator new(unsigned long)
        calls=5 0
        0 70
        cfn=realloc@@GLIBC_2.2.5
        calls=1 0
        0 14
        cfn=free
        calls=50 0
        0 700

        totals: 12345678901

        """

    private func sample(_ instructions: Int, _ allocations: Int, seconds: Double) -> CostSample {
        CostSample(
            counts: [.instructions: instructions, .allocations: allocations],
            seconds: seconds)
    }

    @Test("A profile gives its total, and each call into the allocator once")
    func reading() throws {
        let counts = try CallgrindCounts(profile: profile)
        #expect(counts == CallgrindCounts(instructions: 12_345_678_901, allocations: 18))
    }

    @Test(
        "A profile that is cut short or garbled is an error",
        arguments: ["", "fn=a\n0 5\n", "totals:\n", "fn=a\ncfn=malloc\ncalls=x 0\ntotals: 5\n"])
    func damage(text: String) {
        #expect(throws: EngineError.self) { try CallgrindCounts(profile: text) }
    }

    @Test(
        "What an idle server does is subtracted, however long the load takes", arguments: [3, 40])
    func idleWork(seconds: Int) {
        // Settling takes 2 seconds, and each further second costs 30,000 and 10.
        let idle = IdleCost(
            settling: sample(1_500_000, 700, seconds: 2), waiting: sample(150_000, 50, seconds: 5))
        let busy = sample(
            1_200 * 90_000 + 1_500_000 + (seconds - 2) * 30_000,
            1_200 * 25 + 700 + (seconds - 2) * 10, seconds: Double(seconds))
        let figures = idle.figures(of: busy, messages: 1_200)
        #expect(figures.map(\.metric) == ["instructions", "allocations"])
        #expect(figures.map(\.value) == [90_000, 25])
    }

    @Test("Each load spreads evenly over all groups", arguments: CostLoad.allCases)
    func spread(load: CostLoad) {
        for setup in [CostSetup.single, .cluster(shards: 16)] {
            for isSlowed in [false, true] {
                let steps = (0..<setup.steps(of: load, isSlowed: isSlowed)).map(load.turns)
                #expect(steps.allSatisfy { Set($0).count == load.messagesPerStep })
                let groups = Dictionary(grouping: steps.joined()) { $0 }
                #expect(groups.count == CostLoad.people * CostLoad.groupsPerPerson)
                #expect(Set(groups.values.map(\.count)).count == 1)
            }
        }
    }

    @Test("Both kinds of sync are added, and an event that perf has not counted is an error")
    func perfOutput() throws {
        let text = """
            # started on a day

            146400,,raw_syscalls:sys_enter,1920467263,100.00,,
            7200,,syscalls:sys_enter_fdatasync,1920467263,100.00,,
            6,,syscalls:sys_enter_fsync,1920467263,100.00,,

            """
        let counts = try KernelCounter.calls(inPerfOutput: text)
        #expect(counts == [.systemCalls: 146_400, .syncs: 7_206])
        for damaged in ["", text.replacing("7200", with: "<not supported>")] {
            #expect(throws: EngineError.self) { try KernelCounter.calls(inPerfOutput: damaged) }
        }
    }

    @Test("A thread's switches are the voluntary ones and the others")
    func switches() {
        let status = "Name:\tlog\nvoluntary_ctxt_switches:\t150\nnonvoluntary_ctxt_switches:\t545\n"
        #expect(KernelCounter.switches(inStatus: status) == 695)
        #expect(KernelCounter.switches(inStatus: "") == nil)
    }
}
