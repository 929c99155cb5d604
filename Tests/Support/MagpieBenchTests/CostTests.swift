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
            counts: CallgrindCounts(instructions: instructions, allocations: allocations),
            seconds: seconds)
    }

    /// The result of a lone load whose messages each cost so much, with no idle work.
    private func result(_ instructions: Int, _ allocations: Int, _ program: String) -> CostResult {
        let (count, nothing) = (CostLoad.lone.messages, sample(0, 0, seconds: 1))
        return CostResult(
            program: program, version: "0.4.0", .lone, .json,
            sample(count * instructions, count * allocations, seconds: 9),
            less: IdleCost(settling: nothing, waiting: nothing))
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
        let result = CostResult(program: "a", version: "1", .batch, .protobuf, busy, less: idle)
        #expect(result.instructions == 90_000)
        #expect(result.allocations == 25)
    }

    @Test("The table has the first program's ratios over each other one")
    func ratios() {
        let programs = [[result(90_000, 10, "new")], [result(200_000, 40, "old")]]
        let lines = CostTable(programs: programs).lines
        let rows = lines[2...3].map { $0.filter { $0 != " " } }
        #expect(rows == ["|lone,json|1|90,000|10.0|||", "|lone,json|2|200,000|40.0|0.45|0.25|"])
        #expect(lines.suffix(2) == ["1: new, 0.4.0", "2: old, 0.4.0"])
        #expect(!CostTable(programs: [programs[0]]).lines[0].contains("over"))
    }

    @Test("Each load spreads evenly over all groups", arguments: CostLoad.allCases)
    func spread(load: CostLoad) {
        let steps = (0..<load.steps).map(load.turns)
        #expect(steps.allSatisfy { Set($0).count == load.messagesPerStep })
        let groups = Dictionary(grouping: steps.joined()) { $0 }
        #expect(groups.count == CostLoad.people * CostLoad.groupsPerPerson)
        #expect(groups.values.allSatisfy { $0.count * groups.count == load.messages })
    }
}
