/// The plan of a run of messages at a fixed rate, and what became of them. Times are nanoseconds
/// of ``Meter/now()``, and every latency counts from the time at which its message was due.
struct Tally: Sendable {
    let scene: Scene
    let numbers: Range<UInt64>
    let rate: Int
    private let start: UInt64
    /// The deliveries that are to be made.
    let planned: Int
    /// How long after their time the messages were sent. The latencies include it.
    private(set) var lateness: Latencies = Latencies()
    private(set) var sent: Int = 0
    /// Of every delivery.
    private(set) var latencies = Latencies()
    /// Of the last delivery of each message.
    private(set) var completions = Latencies()
    private(set) var deliveries = 0
    /// The deliveries that took ``deadline`` or longer.
    private var late: Int = 0
    /// Deliveries beyond the first to a person, or to more people than were addressed.
    private(set) var repeated = 0
    private(set) var refused: Set<UInt64> = []
    /// When the last delivery or refusal came.
    private(set) var lastHeard: UInt64
    /// For each message and person, whether it has arrived.
    private var arrived: [Bool]
    /// For each message, how many people still wait for it.
    private var waiting: [Int]

    /// A server may fall this far behind the plan, as a share of its length.
    static let lagMax = 0.05
    /// A delivery that takes less is on time.
    static let deadline: UInt64 = 50_000_000
    /// A server that is silent for so long has lost what is outstanding.
    private static let patience: UInt64 = 10_000_000_000

    init(_ scene: Scene, numbers: Range<UInt64>, rate: Int, start: UInt64) {
        self.scene = scene
        self.numbers = numbers
        self.rate = rate
        self.start = start
        lastHeard = start
        arrived = [Bool](repeating: false, count: numbers.count * scene.connections)
        waiting = numbers.map(scene.receivers)
        planned = waiting.reduce(0, +)
    }

    /// When a message is to be sent.
    func due(_ number: UInt64) -> UInt64 {
        start + (number - numbers.lowerBound) * 1_000_000_000 / UInt64(rate)
    }

    /// The first message that is not sent yet, with its time and that of the one after it.
    var upcoming: (number: UInt64, sender: Int, due: UInt64, next: UInt64)? {
        let number = numbers.lowerBound + UInt64(sent)
        guard numbers.contains(number) else { return nil }
        return (number, scene.sender(of: number), due(number), due(number + 1))
    }

    /// Notes that the upcoming message is sent.
    mutating func send(at now: UInt64) {
        lateness.record(now &- due(numbers.lowerBound + UInt64(sent)))
        sent += 1
    }

    /// Ignores messages of other runs, and a room's echo to the sender.
    mutating func deliver(_ number: UInt64, to person: Int, at now: UInt64) {
        guard numbers.contains(number), person != scene.sender(of: number) else { return }
        let index = Int(number - numbers.lowerBound)
        guard !arrived[index * scene.connections + person], waiting[index] > 0 else {
            repeated += 1
            return
        }
        arrived[index * scene.connections + person] = true
        waiting[index] -= 1
        deliveries += 1
        lastHeard = now
        latencies.record(now &- due(number))
        if now &- due(number) >= Self.deadline { late += 1 }
        if waiting[index] == 0 { completions.record(now &- due(number)) }
    }

    mutating func refuse(_ number: UInt64, at now: UInt64) {
        guard numbers.contains(number) else { return }
        refused.insert(number)
        lastHeard = now
    }

    /// Deliveries that are outstanding, of messages that the server did not refuse.
    var lost: Int {
        let excused = refused.reduce(0) { $0 + waiting[Int($1 - numbers.lowerBound)] }
        return planned - deliveries - excused
    }

    /// Of the planned deliveries. Those that are missing count as late.
    var onTimeShare: Double { Double(deliveries - late) / Double(max(1, planned)) }

    /// Whether 99 % of the planned deliveries were on time.
    var isOnTime: Bool { (deliveries - late) * 100 >= planned * 99 }

    /// Whether waiting longer would tell nothing more. A trial only asks for ``isOnTime``.
    func isOver(at now: UInt64, isTrial: Bool) -> Bool {
        let end = due(numbers.upperBound)
        if isTrial { return late * 100 > planned || now > end + Self.deadline }
        return upcoming == nil && (lost == 0 || now > max(lastHeard, end) + Self.patience)
    }

    /// Messages delivered in a second, from the start to the end of the plan or the last delivery.
    var deliveredRate: Double {
        let seconds = Double(max(lastHeard, due(numbers.upperBound)) - start) / 1e9
        return Double(deliveries * numbers.count) / Double(max(1, planned)) / seconds
    }

    /// Everything arrived, and no backlog built up.
    var isSustained: Bool {
        deliveries == planned && deliveredRate * (1 + Self.lagMax) >= Double(rate)
    }

    /// Messages that are not in the archive although they reached somebody, or had nobody online to
    /// reach, and those that it has twice.
    func compare(archived times: [UInt8]) -> (missing: Int, repeated: Int) {
        let missing = zip(numbers, waiting).count { number, left in
            times[Int(number)] == 0 && !refused.contains(number)
                && left < max(1, scene.receivers(of: number))
        }
        return (missing, numbers.count { times[Int($0)] > 1 })
    }
}
