import Glibc
import Platform
import SimulatedPlatform
import Synchronization
import Testing

@Suite struct SchedulerTests {
    /// A lane of its own thread, or one that shares threads.
    private static func lane(_ scheduler: ThreadScheduler, _ name: String, isHot: Bool) -> any Lane
    {
        isHot ? scheduler.hotLane(name) : scheduler.lane(name)
    }

    @Test(
        "A thread lane runs jobs in order, timed ones when due, and ends with what it has",
        arguments: [false, true])
    func threadLane(isHot: Bool) {
        let lane = Self.lane(ThreadScheduler(), "test-lane", isHot: isHot)
        let seen = Mutex<[Int]>([])
        let timed = Latch(2)
        lane.submit(after: .milliseconds(20)) {
            seen.withLock { $0.append(1001) }
            timed.countDown()
        }
        lane.submit(after: .milliseconds(5)) {
            seen.withLock { $0.append(1000) }
            timed.countDown()
        }
        timed.wait()
        for number in 0..<1000 { lane.submit { seen.withLock { $0.append(number) } } }
        lane.submit(after: .seconds(1000)) { seen.withLock { $0.append(-1) } }
        lane.stop()
        lane.submit { seen.withLock { $0.append(-2) } }
        #expect(seen.withLock { $0 } == [1000, 1001] + Array(0..<1000))
    }

    @Test("Jobs of one lane never overlap whoever submits them", arguments: [false, true])
    func exclusive(isHot: Bool) {
        let scheduler = ThreadScheduler()
        let lane = Self.lane(scheduler, "exclusive", isHot: isHot)
        let others = (0..<4).map { Self.lane(scheduler, "from-\($0)", isHot: isHot) }
        let inside = Atomic<Int>(0)
        let overlaps = Atomic<Int>(0)
        let done = Latch(400)
        for other in others {
            other.submit {
                for _ in 0..<100 {
                    lane.submit {
                        if inside.add(1, ordering: .relaxed).newValue != 1 {
                            overlaps.add(1, ordering: .relaxed)
                        }
                        inside.subtract(1, ordering: .relaxed)
                        done.countDown()
                    }
                }
            }
        }
        done.wait()
        for other in others { other.stop() }
        lane.stop()
        #expect(overlaps.load(ordering: .relaxed) == 0)
    }

    @Test("A job may stop its own lane", arguments: [false, true])
    func stopInside(isHot: Bool) {
        let lane = Self.lane(ThreadScheduler(), "self", isHot: isHot)
        let done = Latch()
        lane.submit {
            lane.stop()
            done.countDown()
        }
        done.wait()
    }

    @Test("What is handed over runs, whatever else the lanes do", arguments: 0..<4)
    func handOver(round: Int) {
        let scheduler = ThreadScheduler()
        let lanes = (0..<4).map { scheduler.hotLane("hot-\($0)") }
        let done = Latch(4000)
        // Each chain wanders over the lanes; every step has a neighbour that just runs.
        @Sendable func step(_ left: Int, _ place: Int) {
            done.countDown()
            if left == 0 { return }
            let next = (place + 1 + left % 3) % lanes.count
            if left % 5 == 0 { lanes[place].submit {} }
            lanes[next].handOver { step(left - 1, next) }
            if left % 7 == 0 { lanes[(next + 1) % lanes.count].handOver {} }
        }
        for chain in 0..<4 { lanes[chain].submit { step(999, chain) } }
        done.wait()
        for lane in lanes { lane.stop() }
        let late = Latch()
        lanes[0].submit { late.countDown() }
        #expect(!late.wait(.milliseconds(1)))
    }

    @Test("A job that hands over and then waits for the outcome gets it")
    func handOverAndWait() {
        let scheduler = ThreadScheduler()
        let lanes = (0..<2).map { scheduler.hotLane("hot-\($0)") }
        let done = Latch(100)
        for _ in 0..<100 {
            lanes[0].submit {
                let answered = Latch()
                lanes[1].handOver { answered.countDown() }
                answered.wait()
                done.countDown()
            }
        }
        done.wait()
        for lane in lanes { lane.stop() }
    }

    @Test("What comes for a lane while its job hands over waits for no other lane's job")
    func handOverAndMore() {
        let scheduler = ThreadScheduler()
        let lanes = (0..<3).map { scheduler.hotLane("hot-\($0)") }
        let gate = Latch()
        let second = Latch()
        lanes[0].submit {
            lanes[1].handOver { gate.wait() }
            lanes[0].submit { second.countDown() }
        }
        second.wait()
        gate.countDown()
        for lane in lanes { lane.stop() }
    }

    @Test("A job that hands over and then stops the other lane finds it done")
    func handOverAndStop() {
        let scheduler = ThreadScheduler()
        let (first, second) = (scheduler.hotLane("first"), scheduler.hotLane("second"))
        let seen = Mutex(0)
        let done = Latch()
        first.submit {
            second.handOver { seen.withLock { $0 += 1 } }
            second.stop()
            seen.withLock { $0 += 10 }
            done.countDown()
        }
        done.wait()
        first.stop()
        #expect(seen.withLock { $0 } == 11)
    }

    @Test("The timer's thread runs a tick of the lane that never blocks, and of no other")
    func timerThread() {
        let scheduler = ThreadScheduler()
        let (quick, slow) = (scheduler.hotLane("quick", mayBlock: false), scheduler.hotLane("slow"))
        let gate = Latch()
        slow.submit(after: .zero) { gate.wait() }
        let stayed = Atomic(0)
        // A thread that happens to be awake may take the lane first.
        for _ in 0..<100 {
            let passed = Latch()
            quick.submit(after: .milliseconds(1)) {
                quick.submit {
                    let name = SmallFile.text("/proc/thread-self/comm", ownedBy: nil)
                    if name?.hasPrefix("lane-timer") == true { stayed.add(1, ordering: .relaxed) }
                    passed.countDown()
                }
            }
            passed.wait()
        }
        gate.countDown()
        for lane in [quick, slow] { lane.stop() }
        #expect(stayed.load(ordering: .relaxed) > 0)
    }

    @Test("An event loop runs the lane that never blocks, and leaves the others to their threads")
    func eventLoop() {
        let scheduler = ThreadScheduler()
        let loop = scheduler.lane("loop")
        let (quick, slow) = (scheduler.hotLane("quick", mayBlock: false), scheduler.hotLane("slow"))
        let borrowed = Atomic(0)
        let strayed = Atomic(0)
        loop.submit { scheduler.borrowEventLoop { loop.submit($0) } }
        // A thread that happens to be awake may take the lane first.
        for _ in 0..<200 {
            let (gate, passed) = (Latch(), Latch(2))
            loop.submit {
                let own = pthread_self()
                quick.submit {
                    if pthread_self() == own { borrowed.add(1, ordering: .relaxed) }
                    slow.handOver {
                        if pthread_self() == own { strayed.add(1, ordering: .relaxed) }
                        passed.countDown()
                        if pthread_self() != own { gate.wait() }
                    }
                    loop.submit { quick.submit { passed.countDown() } }
                }
            }
            passed.wait()
            gate.countDown()
        }
        let counts = (borrowed.load(ordering: .relaxed), strayed.load(ordering: .relaxed))
        #expect(counts.0 > 0 && counts.1 == 0)
        for lane in [quick, slow, loop] { lane.stop() }
    }

    @Test("An event loop runs offered jobs, but never what they leave to their lane")
    func offers() {
        let scheduler = ThreadScheduler()
        let loop = scheduler.lane("loop")
        let (quick, slow) = (scheduler.hotLane("quick", mayBlock: false), scheduler.hotLane("slow"))
        let borrowed = Atomic(0)
        loop.submit { scheduler.borrowEventLoop { loop.submit($0) } }
        // A thread that happens to be awake may take the lane first.
        for _ in 0..<200 {
            let passed = Latch(2)
            loop.submit {
                let own = pthread_self()
                quick.submit {
                    slow.offer {
                        #expect(slow.mayWait == (pthread_self() != own))
                        if !slow.mayWait { borrowed.add(1, ordering: .relaxed) }
                        quick.submit { passed.countDown() }
                        slow.submit {
                            #expect(slow.mayWait && pthread_self() != own)
                            passed.countDown()
                        }
                    }
                }
            }
            passed.wait()
        }
        for lane in [quick, slow, loop] { lane.stop() }
        #expect(borrowed.load(ordering: .relaxed) > 0)
    }

    @Test("A monitor wakes more threads than its futex has bits")
    func manySleepers() {
        let scheduler = ThreadScheduler()
        let lanes = (0..<40).map { scheduler.hotLane("hot-\($0)") }
        for _ in 0..<20 {
            // Each job waits for all others, so each needs a thread of its own.
            let (begun, ended) = (Latch(lanes.count), Latch(lanes.count))
            for lane in lanes {
                lane.submit {
                    begun.countDown()
                    begun.wait()
                    ended.countDown()
                }
            }
            #expect(ended.wait(.seconds(60)))
        }
        for lane in lanes { lane.stop() }
    }

    @Test("Guests and threads lose no job, and run a lane one at a time")
    func guests() {
        let scheduler = ThreadScheduler()
        let lanes = (0..<3).map { scheduler.hotLane("hot-\($0)", mayBlock: $0 > 0) }
        let inside = Atomic(0)
        let helped = Atomic(0)
        @Sendable func commit(_ done: @escaping @Sendable () -> Void) {
            lanes[0].submit {
                let count = inside.add(1, ordering: .sequentiallyConsistent).newValue
                precondition(count == 1, "a lane runs on one thread at a time")
                lanes[1].handOver { lanes[0].handOver { lanes[2].handOver(done) } }
                inside.subtract(1, ordering: .sequentiallyConsistent)
            }
        }
        let (loop, looped) = (scheduler.lane("loop"), Latch(2_000))
        loop.submit { scheduler.borrowEventLoop { loop.submit($0) } }
        let own = pthread_self()
        for round in 0..<4_000 {
            if round < 2_000 { loop.submit { commit { looped.countDown() } } }
            let done = Latch()
            let isDone = Mutex(false)
            scheduler.help {
                commit {
                    if pthread_self() == own { helped.add(1, ordering: .relaxed) }
                    isDone.withLock { $0 = true }
                    done.countDown()
                }
            } until: {
                isDone.withLock { $0 }
            }
            done.wait()
        }
        looped.wait()
        let count = helped.load(ordering: .relaxed)
        #expect(count > 0, "a lone caller runs its own commit")
        for lane in lanes + [loop] { lane.stop() }
    }

    @Test("A brief item is drained by its sender, unless the lane or the mailbox has other work")
    func briefItems() {
        let lane = ThreadScheduler().hotLane("brief")
        let seen = Mutex<[Int]>([])
        let (gate, own) = (Latch(), UInt(pthread_self()))
        let mailbox = Mailbox<Int>(limit: 8, lane: lane) { items in
            seen.withLock { $0 += items.map { UInt(pthread_self()) == own ? -$0 : $0 } }
        }
        #expect(mailbox.putBrief(1))
        mailbox.expectCompletion()
        #expect(mailbox.put(2, canWait: true) && mailbox.putBrief(3))
        lane.submit { _ = gate.wait(.seconds(60)) }
        #expect(mailbox.putBrief(4))
        gate.countDown()
        lane.stop()
        #expect(!lane.runIfIdle {})
        #expect(seen.withLock { $0 } == [-1, 2, 3, 4])
    }

    @Test("Brief items keep their sender's order, and never overlap other jobs")
    func briefItemsOfMany() {
        let scheduler = ThreadScheduler()
        let lane = scheduler.hotLane("brief")
        let last = Mutex([0, 0, 0])
        let mailbox = Mailbox<(Int, Int)>(limit: 1 << 20, lane: lane) { items in
            let wasFree: Void? = last.withLockIfAvailable { last in
                for (sender, number) in items where last[sender] == number { last[sender] += 1 }
            }
            #expect(wasFree != nil)
        }
        let senders = (0..<3).map { scheduler.lane("sender-\($0)") }
        for (sender, thread) in senders.enumerated() {
            thread.submit {
                for number in 0..<20_000 {
                    let item = (sender, number)
                    _ = number % 50 == 0 ? mailbox.put(item) : mailbox.putBrief(item)
                }
            }
        }
        for thread in senders + [lane] { thread.stop() }
        #expect(last.withLock { $0 } == [20_000, 20_000, 20_000])
    }

    @Test("A hot lane that blocks holds up no other")
    func blockedLane() {
        let scheduler = ThreadScheduler()
        let lanes = (0..<3).map { scheduler.hotLane("hot-\($0)") }
        let gates = (0..<2).map { _ in Latch() }
        for (lane, gate) in zip(lanes, gates) { lane.submit { gate.wait() } }
        let passed = Latch()
        lanes[2].submit { passed.countDown() }
        passed.wait()
        for gate in gates { gate.countDown() }
        for lane in lanes { lane.stop() }
    }

    @Test("A mailbox wakes its lane, keeps order, and refuses above its limit")
    func mailbox() {
        let scheduler = SimulatedScheduler(seed: 1)
        let seen = Mutex<[Int]>([])
        let box = Mailbox<Int>(limit: 3, lane: scheduler.lane("box")) { items in
            seen.withLock { $0 += items }
        }
        #expect(box.put(1) && box.put(2) && box.put(3))
        #expect(!box.put(4))
        #expect(box.putCompletion(5))
        scheduler.runUntilIdle()
        #expect(seen.withLock { $0 } == [1, 2, 3, 5])
        #expect(scheduler.stepCount == 1)
    }

    @Test("Items that can wait ride with the expected completion, or with any other item")
    func waitingItems() {
        let scheduler = SimulatedScheduler(seed: 1)
        let seen = Mutex<[[Int]]>([])
        let box = Mailbox<Int>(limit: 3, lane: scheduler.lane("box")) { items in
            seen.withLock { $0.append(items) }
        }
        for wake in [{ box.putCompletion(3) }, { box.put(4) }] {
            box.expectCompletion()
            for item in [1, 2] {
                #expect(box.put(item, canWait: true))
                scheduler.runUntilIdle()
            }
            #expect(wake())
            scheduler.runUntilIdle()
        }
        #expect(box.put(5, canWait: true))
        scheduler.runUntilIdle()
        #expect(seen.withLock { $0 } == [[1, 2, 3], [1, 2, 4], [5]])
    }

    @Test("The simulated order depends on the seed alone, each lane in its order")
    func simulatedOrder() {
        func run(_ seed: UInt64) -> [Int] {
            let scheduler = SimulatedScheduler(seed: seed)
            let seen = Mutex<[Int]>([])
            for lane in 0..<4 {
                let made = scheduler.lane("lane \(lane)")
                for job in 0..<10 {
                    made.submit { seen.withLock { $0.append(lane * 100 + job) } }
                }
            }
            scheduler.runUntilIdle()
            return seen.withLock { $0 }
        }
        #expect(run(1) == run(1))
        #expect(run(1) != run(2))
        for lane in 0..<4 {
            let own = run(3).filter { $0 / 100 == lane }
            #expect(own == own.sorted())
        }
    }

    @Test("Simulated time stops at every deadline; a killed machine runs nothing more")
    func simulatedTime() {
        let scheduler = SimulatedScheduler(seed: 1)
        let machine = scheduler.group()
        let seen = Mutex<[UInt64]>([])
        let clock = scheduler.clock
        for lane in [scheduler.lane("a"), machine.lane("b")] {
            lane.submit(after: .milliseconds(10)) {
                seen.withLock { $0.append(clock.monotonicNanoseconds()) }
                lane.submit(after: .milliseconds(5)) {
                    seen.withLock { $0.append(clock.monotonicNanoseconds()) }
                }
            }
        }
        scheduler.advance(by: .milliseconds(12))
        #expect(seen.withLock { $0 } == [10_000_000, 10_000_000])
        machine.kill()
        scheduler.advance(by: .milliseconds(12))
        #expect(seen.withLock { $0 } == [10_000_000, 10_000_000, 15_000_000])
        #expect(clock.wallMilliseconds() == 1_700_000_000_024)
        let skewed = clock.skewed(wallOffset: -1000)
        #expect(skewed.wallMilliseconds() == 1_700_000_000_024 - 1000)
    }

    @Test("The kernel's clocks go on and its random bytes differ")
    func system() {
        let clock = LinuxClock()
        let first = clock.monotonicNanoseconds()
        #expect(clock.monotonicNanoseconds() >= first)
        #expect(clock.wallMilliseconds() > 1_600_000_000_000)
        let random = SystemRandom()
        #expect(random.bytes(0).isEmpty && random.bytes(1000).count == 1000)
        #expect(random.bytes(32) != random.bytes(32))
        #expect(SimulatedRandom(seed: 4).bytes(16) == SimulatedRandom(seed: 4).bytes(16))
    }
}
