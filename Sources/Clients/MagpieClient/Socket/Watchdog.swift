/// Decides when a socket is dead although it is still open, as after a power cut or in a frozen
/// process. The watchdog ticks only while the client waits for an answer, so idle sockets cost
/// nothing. A slow answer alone is no reason to leave: the server must also ignore a ping.
struct Watchdog {
    /// What to do after a tick.
    enum Verdict {
        case wait
        case ping
        case giveUp
    }

    /// The time between two calls of ``tick()``.
    static let interval = Duration.seconds(1)

    private let patience: Duration
    private var isTicking = false
    private var hasHeard = false
    private var silentTicks = 0
    /// Sockets given up since the last answer. Each doubles the patience, since on a very slow line
    /// every socket would otherwise be given up in the middle of the same long frame.
    private var strikes = 0

    /// `patience` is the time that a server has to answer the ping.
    init(patience: Duration) { self.patience = patience }

    /// Returns true if the ticks begin now, and false if they are running.
    mutating func start() -> Bool {
        guard !isTicking else { return false }
        (isTicking, hasHeard, silentTicks) = (true, false, 0)
        return true
    }

    mutating func stop() { isTicking = false }

    mutating func heard(isAnswer: Bool) {
        hasHeard = true
        if isAnswer { strikes = 0 }
    }

    mutating func tick() -> Verdict {
        silentTicks = hasHeard ? 0 : silentTicks + 1
        hasHeard = false
        if silentTicks == 1 { return .ping }
        guard Self.interval * silentTicks > patience * (1 << strikes) else { return .wait }
        strikes = min(strikes + 1, 4)
        return .giveUp
    }
}
