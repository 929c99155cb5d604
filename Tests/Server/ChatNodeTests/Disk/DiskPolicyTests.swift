import Bytes
import Platform
import Simulation
import Testing

@testable import NodeCore

/// What is refused and what becomes of the ballast, by how much is free.
@Suite("Disk policy")
struct DiskPolicyTests {
    private static let policy = DiskPolicy(memtableBytes: 1_000, logBytes: 4_000, segmentBytes: 500)

    /// A volume with a policy: what others take is given, the ballast comes and goes.
    private struct Volume {
        var policy = DiskPolicyTests.policy
        var capacity: UInt64
        var ballast: UInt64 = 0
        var rows: UInt64 = 50_000
        var isWaiting = false

        func free(_ taken: UInt64) -> UInt64 {
            capacity > taken + ballast ? capacity - taken - ballast : 0
        }

        mutating func tick(taken: UInt64) -> DiskPolicy.BallastStep {
            let step = policy.take(
                .init(
                    freeBytes: free(taken), ballastBytes: ballast, rowBytes: rows,
                    isWaiting: isWaiting))
            switch step {
            case .keep: break
            case .giveUp: ballast = 0
            case .resize(let size): ballast = size
            }
            return step
        }
    }

    @Test("The soft limit has room for memtables and log, the ballast for a merge of level 0")
    func sizes() {
        #expect(Self.policy.softBytes == 8_000 && Self.policy.ballastBytesMax == 8_000)
    }

    @Test("From ample to exhausted and back, step by step")
    func walk() {
        var volume = Volume(capacity: 100_000)
        for step: UInt64 in 1...8 { #expect(volume.tick(taken: 0) == .resize(to: step * 1_000)) }
        #expect(volume.ballast == 8_000 && volume.tick(taken: 0) == .keep)
        /// What others take so that so much is free beside the whole ballast.
        func taken(_ free: UInt64) -> UInt64 { 92_000 - free }
        _ = volume.tick(taken: taken(8_000))
        #expect(volume.policy.room == .ample)
        _ = volume.tick(taken: taken(7_999))
        #expect(volume.policy.room == .short)
        _ = volume.tick(taken: taken(11_999))
        #expect(volume.policy.room == .short, "only half as much again is enough")
        _ = volume.tick(taken: taken(12_000))
        #expect(volume.policy.room == .ample)
        #expect(volume.tick(taken: taken(2_000)) == .keep)
        #expect(volume.policy.room == .short)
        #expect(volume.tick(taken: taken(1_999)) == .giveUp)
        #expect(volume.tick(taken: taken(1_999)) == .keep)
        #expect(volume.policy.room == .short, "its room is there, and is not for messages")
        // All of it is used up: 999 bytes are left of the volume.
        #expect(volume.tick(taken: 99_001) == .keep)
        #expect(volume.policy.room == .exhausted)
        _ = volume.tick(taken: 98_001)
        #expect(volume.policy.room == .exhausted)
        _ = volume.tick(taken: 98_000)
        #expect(volume.policy.room == .short)
        #expect(volume.tick(taken: taken(11_999)) == .keep)
        #expect(volume.tick(taken: taken(12_000)) == .resize(to: 1_000))
        #expect(volume.policy.room == .ample)
    }

    @Test("The ballast is ahead of the rows however fast they grow", arguments: [1, 70, 900])
    func ahead(pace: UInt64) {
        var volume = Volume(capacity: 100_000, rows: 0)
        _ = volume.tick(taken: 0)
        #expect(volume.ballast == 1_000)
        while volume.rows < 5_000 {
            volume.rows += pace
            _ = volume.tick(taken: 0)
            #expect(volume.ballast >= min(2 * (volume.rows + pace), 8_000), "\(volume.rows) rows")
        }
        #expect(volume.ballast == 8_000)
    }

    @Test("It grows for as long as messages are taken")
    func tight() {
        var volume = Volume(capacity: 16_000)
        for _ in 0..<8 { _ = volume.tick(taken: 0) }
        #expect(volume.ballast == 8_000 && volume.policy.room == .ample)
    }

    @Test("It shrinks when it is far too large, and not with each flush")
    func shrinks() {
        var volume = Volume(capacity: 100_000, ballast: 8_000, rows: 1_600)
        #expect(volume.tick(taken: 0) == .keep)
        volume.rows = 100
        #expect(volume.tick(taken: 0) == .resize(to: 1_000))
        volume = Volume(capacity: 100_000, ballast: 9_000)
        #expect(volume.tick(taken: 0) == .resize(to: 8_000), "the memory was lowered")
    }

    @Test("What waits for room gets the ballast at once, whatever is said to be free")
    func waiting() {
        var volume = Volume(capacity: 100_000)
        for _ in 0..<4 { _ = volume.tick(taken: 0) }
        volume.isWaiting = true
        #expect(volume.tick(taken: 0) == .giveUp)
        #expect(volume.policy.room == .short)
        for _ in 0..<5 { #expect(volume.tick(taken: 0) == .keep) }
        volume.isWaiting = false
        #expect(volume.tick(taken: 0) == .resize(to: 1_000))
        #expect(volume.policy.room == .ample)
    }

    @Test("As long as nothing changes nothing is given up or written again", arguments: 0..<200)
    func settles(seed: Int) {
        var generator = SplitMix64(seed: UInt64(seed))
        var volume = Volume(capacity: 40_000)
        for _ in 0..<20 {
            let taken = generator.next() % 45_000
            for _ in 0..<10 { _ = volume.tick(taken: taken) }
            let (room, ballast) = (volume.policy.room, volume.ballast)
            for _ in 0..<10 {
                #expect(volume.tick(taken: taken) == .keep, "seed \(seed), \(taken) taken")
                #expect(volume.policy.room == room && volume.ballast == ballast, "seed \(seed)")
            }
            let free = volume.capacity > taken ? volume.capacity - taken : 0
            // With all of the ballast's share and the soft limit half as large again, all is well.
            if free >= 20_000 { #expect(room == .ample && ballast == 8_000, "seed \(seed)") }
            if free < 16_000 { #expect(room != .ample, "seed \(seed), \(taken) taken") }
        }
    }
}

/// The file that takes room.
@Suite("Ballast")
struct BallastTests {
    private func ballast(_ disk: SimulatedFileSystem) throws -> Ballast {
        try disk.makeDirectory("/data")
        return try Ballast(disk, "/data")
    }

    private func write(_ ballast: Ballast) throws {
        while ballast.bytes < 700_000 {
            try ballast.resize(to: min(ballast.bytes + 300_000, 700_000))
        }
    }

    @Test("It takes its room without a write where the file system reserves it")
    func reserved() throws {
        let disk = SimulatedFileSystem()
        try write(ballast(disk))
        #expect(disk.usedBytes >= 700_000)
        #expect(disk.contents("/data/ballast") == [UInt8](repeating: 0, count: 700_000))
    }

    @Test("Elsewhere it is written with bytes that do not compress, found again, and given up")
    func life() throws {
        let disk = SimulatedFileSystem()
        disk.setReserving(false)
        try write(ballast(disk))
        let bytes = try #require(disk.contents("/data/ballast"))
        #expect(bytes.count == 700_000 && disk.paths == ["data/ballast"])
        var target = [UInt8](repeating: 0, count: 690_000)
        let packed = bytes.withUnsafeBytes { bytes in
            target.withUnsafeMutableBytes { LZ4.compress(bytes, into: $0) }
        }
        #expect(packed == nil, "it does not fit into less")
        let again = try ballast(disk)
        #expect(again.bytes == 700_000)
        try again.resize(to: 300_000)
        #expect(try ballast(disk).bytes == 300_000 && disk.usedBytes < 400_000)
        try again.giveUp()
        #expect(again.bytes == 0 && disk.usedBytes == 0)
        // One that takes no room is none, nor is what an older release has begun.
        disk.setContents("/data/ballast", [UInt8](repeating: 0, count: 100_000))
        disk.setContents("/data/ballast.part", [1, 2, 3])
        #expect(try ballast(disk).bytes == 0)
        #expect(disk.paths.isEmpty)
    }

    @Test("Without room to grow it keeps what it has, and grows later")
    func noRoom() throws {
        let disk = SimulatedFileSystem()
        let ballast = try ballast(disk)
        disk.setCapacity(500_000)
        try ballast.resize(to: 300_000)
        #expect(throws: DiskError.self) { try ballast.resize(to: 600_000) }
        #expect(ballast.bytes == 300_000 && disk.contents("/data/ballast")?.count == 300_000)
        disk.setCapacity(1 << 40)
        try write(ballast)
        #expect(disk.contents("/data/ballast")?.count == 700_000)
    }

    @Test(
        "A power cut at any operation leaves a ballast that takes the room it claims, or none",
        arguments: [false, true])
    func powerCuts(isReserving: Bool) throws {
        let clean = SimulatedFileSystem()
        clean.setReserving(isReserving)
        try write(ballast(clean))
        try ballast(clean).giveUp()
        for index in 0..<clean.operationCount {
            for moment in CrashPlan.Moment.allCases {
                let disk = SimulatedFileSystem(seed: UInt64(index))
                disk.setReserving(isReserving)
                disk.plan(CrashPlan(index: index, moment: moment, seed: UInt64(index)))
                do {
                    let first = try ballast(disk)
                    try write(first)
                    try first.giveUp()
                } catch {
                    #expect(disk.isDown, "\(index) \(moment): \(error)")
                }
                if !disk.isDown { disk.crash(seed: UInt64(index)) }
                disk.restart()
                let found = try ballast(disk)
                if found.bytes > 0 {
                    let file = try disk.open("/data/ballast", .read)
                    defer { file.close() }
                    #expect(try file.allocatedBytes() >= found.bytes, "\(index) \(moment)")
                }
                try write(found)
                #expect(disk.contents("/data/ballast")?.count == 700_000)
            }
        }
    }
}
