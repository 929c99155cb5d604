import Bytes
import ChatModel

/// A store of presence under measurement. Each verb checks the store's answers.
protocol PresenceStore {
    /// The process whose memory and processor time count.
    var process: Int32 { get }

    /// Says that users are here for another five minutes, whether the store knows them or not.
    func refresh(_ users: some Sequence<UserID>) throws
    /// Asks for users who are all here.
    func lookUp(_ users: some Sequence<UserID>) throws
    /// Moves the deadlines of the wave's users.
    func schedule(_ wave: ExpiryWave) throws
    /// Notes expiries in the wave until it is over.
    func listen(_ wave: inout ExpiryWave) throws
    func close()
}

extension UserID {
    /// A user of the benchmark, whose number stays readable in the low half.
    init(number: UInt64) {
        var random = SplitMix64(seed: number)
        self.init(high: random.next(), low: number)
    }
}
