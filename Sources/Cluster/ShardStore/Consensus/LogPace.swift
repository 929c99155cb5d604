/// Decides when a node without peers lets commands gather before the log's next turn.
///
/// A turn costs as much processor time as several commands. Left alone, the log takes a turn as
/// soon as one command waits, so at a few thousand commands a second it spends a core on turns.
/// While processors are short, a turn with several commands is therefore followed by a rest, which
/// lasts until a millisecond after the turn began. A lone writer never waits.
///
/// A few writers that each wait for their answer would only be slowed down. So the pace counts
/// commands in *windows*, and compares those with rests to the last one without. If rests lower the
/// rate, it does without them, for twice as long each time.
struct LogPace {
    static let periodNs: UInt64 = 1_000_000
    static let windowCommands: Int = 256
    /// A shorter rest is not worth a timer.
    private static let restNsMin: UInt64 = 100_000
    /// After so many windows with rests, one without measures the rate anew.
    private static let restingWindowsMax: Int = 32
    private static let abstinence: ClosedRange<Int> = 4...256

    private var window: (startNs: UInt64, commands: Int)?
    /// The time for a command in the last window without rests.
    private var freeNs: Double = 0
    private var isResting: Bool = false
    /// How many more windows go as the present one does.
    private var windowsLeft: Int = 0
    private var abstainedWindows: Int = LogPace.abstinence.lowerBound

    /// Notes a turn that has ended, and returns how long to rest; nil to go on at once.
    mutating func rest(
        afterTurnOf commands: Int, from startNs: UInt64, to nowNs: UInt64,
        areProcessorsShort: () -> Bool
    ) -> Duration? {
        var (windowStartNs, counted) = window ?? (startNs, 0)
        counted += commands
        if counted >= Self.windowCommands {
            endWindow(Double(nowNs &- windowStartNs) / Double(counted), areProcessorsShort)
            (windowStartNs, counted) = (nowNs, 0)
        }
        window = (windowStartNs, counted)
        let tookNs = nowNs &- startNs
        guard isResting, commands > 1, tookNs <= Self.periodNs - Self.restNsMin else { return nil }
        return .nanoseconds(Self.periodNs - tookNs)
    }

    private mutating func endWindow(_ commandNs: Double, _ areProcessorsShort: () -> Bool) {
        windowsLeft -= 1
        if !isResting {
            freeNs = commandNs
            guard windowsLeft <= 0, areProcessorsShort() else { return }
            (isResting, windowsLeft) = (true, Self.restingWindowsMax)
        } else if commandNs > 1.25 * freeNs {
            (isResting, windowsLeft) = (false, abstainedWindows)
            abstainedWindows = min(2 * abstainedWindows, Self.abstinence.upperBound)
        } else if windowsLeft <= 0 {
            (isResting, abstainedWindows) = (false, Self.abstinence.lowerBound)
        }
    }
}
