/// The plan of a run of messages at a fixed rate, and what became of them. Times are nanoseconds
/// of ``Meter/now()``, and every latency counts from the time at which its message was due.
struct Tally: Sendable {
    let scene: Scene
    let numbers: Range<UInt64>
    let rate: Int
    private let start: UInt64
    /// Of every delivery.
    private(set) var latencies = Latencies()
    /// Of the last delivery of each message.
    private(set) var completions = Latencies()
    private(set) var deliveries = 0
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

    init(_ scene: Scene, numbers: Range<UInt64>, rate: Int, start: UInt64) {
        self.scene = scene
        self.numbers = numbers
        self.rate = rate
        self.start = start
        lastHeard = start
        arrived = [Bool](repeating: false, count: numbers.count * scene.people)
        waiting = [Int](repeating: scene.receivers, count: numbers.count)
    }

    /// When a message is to be sent.
    func due(_ number: UInt64) -> UInt64 {
        start + (number - numbers.lowerBound) * 1_000_000_000 / UInt64(rate)
    }

    /// Ignores messages of other runs, and a room's echo to the sender.
    mutating func deliver(_ number: UInt64, to person: Int, at now: UInt64) {
        guard numbers.contains(number), person != scene.sender(of: number) else { return }
        let index = Int(number - numbers.lowerBound)
        guard !arrived[index * scene.people + person], waiting[index] > 0 else {
            repeated += 1
            return
        }
        arrived[index * scene.people + person] = true
        waiting[index] -= 1
        deliveries += 1
        lastHeard = now
        latencies.record(now &- due(number))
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
        return numbers.count * scene.receivers - deliveries - excused
    }

    /// Messages delivered in a second, from the start to the end of the plan or the last delivery.
    var deliveredRate: Double {
        let seconds = Double(max(lastHeard, due(numbers.upperBound)) - start) / 1e9
        return Double(deliveries) / Double(scene.receivers) / seconds
    }

    /// Everything arrived, and no backlog built up.
    var isSustained: Bool {
        deliveries == numbers.count * scene.receivers
            && deliveredRate * (1 + Self.lagMax) >= Double(rate)
    }

    /// Messages that reached somebody and are not in the archive, and those that it has twice.
    func compare(archived times: [UInt8]) -> (missing: Int, repeated: Int) {
        let missing = zip(numbers, waiting).count { times[Int($0)] == 0 && $1 < scene.receivers }
        return (missing, numbers.count { times[Int($0)] > 1 })
    }
}
