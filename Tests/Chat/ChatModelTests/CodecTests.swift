import Bytes
import ChatModel
import Fuzz
import TestSupport
import Testing

@Suite struct EntryCodecTests {
    @Test("Every entry comes back from its value, and m is read alone")
    func roundTrip() throws {
        for stored in Samples.entries {
            let bytes = EntryCodec.encode(
                stored.entry, previous: stored.previous, edits: stored.edits)
            let entry = stored.entry
            let decoded = try EntryCodec.decode(
                bytes, conversation: entry.conversation, seq: entry.seq)
            #expect(decoded == stored)
            #expect(try EntryCodec.messageNumber(bytes) == entry.m)
        }
    }

    @Test("The bytes are those of the golden file")
    func golden() throws {
        let lines = try Golden.samples("entries.hex")
        #expect(lines.count == Samples.entries.count)
        for (line, stored) in zip(lines, Samples.entries) {
            #expect(
                EntryCodec.encode(stored.entry, previous: stored.previous, edits: stored.edits)
                    == line.bytes)
        }
    }

    @Test("Missing, left-over and changed bytes throw or decode; nothing traps")
    func hostile() throws {
        var random = SplitMix64(seed: 3)
        let conversation = Samples.entries[0].entry.conversation
        for stored in Samples.entries {
            let bytes = EntryCodec.encode(
                stored.entry, previous: stored.previous, edits: stored.edits)
            for length in 0..<bytes.count {
                let part = Array(bytes[..<length])
                let decoded = try? EntryCodec.decode(part, conversation: conversation, seq: 1)
                // Only a rule may be left out.
                guard case .settings(_, nil)? = decoded?.entry.body else {
                    #expect(decoded == nil)
                    continue
                }
                #expect(length == bytes.count - 1)
            }
            #expect(throws: DecodeError.self) {
                try EntryCodec.decode(bytes + [0], conversation: conversation, seq: 1)
            }
            for _ in 0..<300 {
                var wrong = bytes
                wrong[Int.random(in: 0..<wrong.count, using: &random)] =
                    UInt8.random(in: 0...255, using: &random)
                let decoded = try? EntryCodec.decode(wrong, conversation: conversation, seq: 1)
                guard let decoded else { continue }
                let again = EntryCodec.encode(
                    decoded.entry, previous: decoded.previous, edits: decoded.edits)
                let value = try EntryCodec.decode(again, conversation: conversation, seq: 1)
                #expect(value == decoded, "seed 3: \(Hex.encode(wrong))")
            }
        }
    }
}

@Suite struct AudienceTests {
    @Test("Adding and removing keep it ascending, and what each may read", arguments: 1...3)
    func changes(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        var audience = Audience(ascending: [])
        var model: [UserID: Set<EntrySequence>] = [:]
        for round in 1...200 as ClosedRange<EntrySequence> {
            let users = (0..<3).map { _ in
                UserID(high: UInt64.random(in: 0..<30, using: &random), low: 1)
            }
            if Bool.random(using: &random) {
                let floor = 1 + round / 20
                var earlier = Stretches()
                if floor > 4 { earlier.append(2, through: Bool.random(using: &random) ? 2 : 3) }
                let reach = Audience.Reach(first: floor, earlier: earlier)
                audience = audience.adding(users.map { ($0, reach) })
                let readable = Set((1...12).filter { $0 >= floor || earlier.contains($0) })
                for user in users { model[user] = readable }
            } else {
                audience = audience.removing(users[0])
                model[users[0]] = nil
            }
            #expect(audience.members == model.keys.sorted(), "seed \(seed)")
            for user in users { #expect(audience.contains(user) == (model[user] != nil)) }
            for seq in 1...12 as ClosedRange<EntrySequence> {
                let (readers, others) = audience.split(at: seq)
                #expect(readers == model.filter { $0.value.contains(seq) }.keys.sorted())
                #expect(others == model.filter { !$0.value.contains(seq) }.keys.sorted())
            }
        }
    }
}

@Suite struct StretchesTests {
    @Test("Places and entries agree with a plain list", arguments: 1...20)
    func places(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        var stretches = Stretches()
        var list: [EntrySequence] = []
        var next: EntrySequence = 1
        for _ in 0..<Int.random(in: 0...6, using: &random) {
            next += .random(in: 0...3, using: &random)
            let last = next + .random(in: 0...4, using: &random)
            stretches.append(next, through: last)
            list += next...last
            next = last + 1
        }
        #expect(stretches.count == UInt64(list.count))
        #expect(Stretches(stored: stretches.ranges) == stretches)
        for seq in 0...next + 1 {
            #expect(stretches.contains(seq) == list.contains(seq))
            #expect(stretches.count(upTo: seq) == UInt64(list.count { $0 <= seq }))
        }
        for start in list.indices {
            for end in start...list.count {
                let found = stretches.entries(at: UInt64(start)..<UInt64(end)).flatMap { Array($0) }
                #expect(found == Array(list[start..<end]))
            }
        }
    }

    @Test("Of too many the oldest are forgotten, and stored ones are looked at")
    func bounds() {
        var stretches = Stretches()
        for number in 1...150 as ClosedRange<EntrySequence> {
            stretches.append(number * 10, through: number * 10 + 1)
        }
        #expect(stretches.ranges.count == Stretches.countMax)
        #expect(stretches.contains(1_500) && !stretches.contains(500))
        #expect(Stretches(stored: [5...6, 7...8]) == nil)
        #expect(Stretches(stored: [5...6, 2...3]) == nil)
        #expect(Stretches(stored: [1...UInt64.max]) != nil)
    }
}
