import Bytes
import ChatModel

/// How far a shard has come: by which rules it goes, and its two times.
///
/// People see the leader's clock, which may be wrong and is put right. What expires goes by a time
/// that never falls and never leaps: it adds up the steps of the leaders' clocks. So a clock that
/// is years ahead for an hour makes no shard forget what was sent.
struct StampRow: StoredRow {
    /// An idle shard gets a batch every ten minutes.
    private static let longestStepMs: Milliseconds = 20 * 60_000
    /// Clocks are set back by less every day, and those of two leaders differ by less: people see
    /// the time stand still.
    private static let slightFallMs: Milliseconds = 60_000

    /// What the leader's clock said last, in milliseconds since 1970.
    private(set) var ms: Milliseconds = 0
    private(set) var level = ShardLevel.first
    /// The time by which things expire. Up to level 1 it was that which people saw.
    private(set) var innerMs: Milliseconds = 0
    /// When the leader's clock was set back.
    private(set) var falls = ClockFalls()
    /// Begins at 1 with level 2, which then stands for all that level 1 wrote.
    var turn: Turn = 0

    init() {}

    /// The row after a batch.
    func after(_ batch: CommandBatch) -> StampRow {
        var next = self
        next.level = max(batch.level, level)
        if OldRules(next.level).hasOneTime {
            next.ms = max(batch.stampMs, ms)
            next.innerMs = next.ms
            return next
        }
        next.turn = max(turn, 1)
        // In rows 0 stands for no time at all.
        let nowMs = max(batch.stampMs, 1)
        next.ms = nowMs
        if nowMs > ms {
            let step = ms == 0 ? nowMs : min(nowMs - ms, Self.longestStepMs)
            next.innerMs = innerMs &+ step
            if ms > 0, nowMs - ms > Self.longestStepMs {
                next.falls.leapt(from: ms, to: nowMs, innerMs: innerMs)
            }
        } else if ms - nowMs > Self.slightFallMs {
            next.falls.fell(from: ms, to: nowMs, innerMs: innerMs)
        } else {
            next.ms = ms
        }
        return next
    }

    /// Whether the next batch puts the time right for a clock that says `nowMs`.
    func isAhead(of nowMs: Milliseconds) -> Bool { ms > nowMs &+ Self.slightFallMs }

    /// Whether much that was written before now has quite another time than at `last`.
    func hasOtherTimes(than last: StampRow) -> Bool {
        falls.areOther(than: last.falls) && (ms > last.ms || last.ms - ms > Self.longestStepMs)
    }
}

extension StampRow {
    init(from reader: inout ByteReader) throws(DecodeError) {
        self.init()
        ms = try reader.readVarint()
        innerMs = ms
        if reader.remaining == 0 { return }
        self.level = ShardLevel(rawValue: try reader.readByte())
        if OldRules(self.level).hasOneTime { throw .invalid(offset: 2, what: "level") }
        innerMs = try reader.readVarint()
        falls = try reader.read()
        turn = 1 &+ (try RowFormat.readRest(&reader) ?? 0)
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: ms)
        if OldRules(level).hasOneTime { return }
        writer.write(level.rawValue)
        writer.write(varint: innerMs)
        // Each batch writes this row twice, and most clocks never fall.
        if falls.count == 0 { writer.write(varint: 0) } else { falls.write(to: &writer) }
        if turn > 1 { writer.write(varint: turn - 1) }
    }
}
