import Bytes
import ChatModel
import Fuzz
import Testing

@Suite struct ContentTests {
    @Test("Content is read and written as by the plain codec of its parts", arguments: 1...4)
    func plainCodec(seed: UInt64) {
        let seeds = FuzzContent.seeds
        #expect(seeds.allSatisfy { FuzzContent.content($0) == .accepted })
        var mutator = FuzzMutator(seed: seed)
        let accepted = (0..<10_000).count { _ in
            FuzzContent.content(mutator.next(seeds)) == .accepted
        }
        #expect((1_000..<9_000).contains(accepted), "seed \(seed)")
    }

    @Test("Setting one part keeps the others")
    func setting() {
        let (user, file) = (UserID(high: 1, low: 2), BlobID(high: 3, low: 4))
        let media = [MediaReference(blob: file, name: "a.png")]
        var content = MessageContent(text: "one")
        #expect(content.isOnlyText)
        content.replyTo = 7
        content.media = media
        content.mentions = [user]
        content.text = "two"
        #expect(content == MessageContent(text: "two", replyTo: 7, mentions: [user], media: media))
        (content.replyTo, content.media, content.mentions) = (nil, [], [])
        #expect(content == MessageContent(text: "two") && content.isOnlyText)
    }

    @Test("UUID text is read and written as by a loop over its digits", arguments: 1...2)
    func uuid(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        for _ in 0..<50 {
            let id = UserID(high: random.next(), low: random.next())
            var text = Array((Hex.encode(word: id.high) + Hex.encode(word: id.low)).utf8)
            for place in [8, 13, 18, 23] { text.insert(0x2D, at: place) }
            #expect(Array(id.description.utf8) == text)
            let place = Int.random(in: 0..<36, using: &random)
            let isDash = text[place] == 0x2D
            for byte in UInt8.min...UInt8.max {
                text[place] = byte
                let digits = String(decoding: text.filter { $0 != 0x2D }, as: UTF8.self)
                let expected = isDash == (byte == 0x2D) ? Hex.decode(digits) : nil
                let found = UserID(utf8: text.span)
                try #require(found?.bytes == expected, "seed \(seed): byte \(byte) at \(place)")
            }
        }
    }
}
