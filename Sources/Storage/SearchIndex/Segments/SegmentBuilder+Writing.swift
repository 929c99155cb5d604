package import Platform

// Turns the events, which are in the order of time, into a segment.
extension SegmentBuilder {
    /// Writes the segment and makes it durable; nil when no document is left to write.
    package func write(
        to file: any File, fileID: UInt64, tokens: TokenVersion, pause: @escaping () -> Void = {}
    ) throws(SearchError) -> SegmentSummary? {
        let documents = livingDocuments()
        guard let first = documents.first?.time else { return nil }
        var (unit, flags) = (UInt64(0), DocumentFlags(rawValue: 0))
        var counts = [Int](repeating: 0, count: senders.count)
        for document in documents {
            unit = TimeUnit.divisor(unit, max(document.time, first) - min(document.time, first))
            flags.formUnion(document.flags)
            counts[Int(document.sender)] += 1
        }
        let order = senders.sorted().filter { counts[Int($0)] > 0 }
        var indexes = [Int](repeating: 0, count: senders.count)
        for (index, sender) in order.enumerated() { indexes[Int(sender)] = index }
        var writer = SegmentWriter(
            file: file, fileID: fileID, tokens: tokens, timeUnit: max(1, unit),
            senders: order.map { senders.id($0) }, pause: pause)
        for document in documents {
            try writer.append(
                key: DocumentKey(
                    conversation: conversations.id(document.conversation), seq: document.seq),
                time: document.time, senderIndex: indexes[Int(document.sender)],
                flags: document.flags.rawValue, lengthCode: document.lengthCode)
        }
        try writer.finishDocuments()
        for flag in DocumentFlags.each where flags.contains(flag) {
            for number in documents.indices where documents[number].flags.contains(flag) {
                writer.append(document: UInt32(number))
            }
            try writer.endTerm(.flag(flag))
        }
        try writeSenders(order, counts: counts, of: documents, to: &writer)
        let shift = BitPacking.width(of: words.positionBits)
        if shift + BitPacking.width(of: UInt32(documents.count)) <= UInt32.bitWidth {
            try writeTerms(of: documents, as: UInt32.self, shift: shift, to: &writer, pause)
        } else {
            try writeTerms(of: documents, as: UInt64.self, shift: shift, to: &writer, pause)
        }
        return try writer.finish()
    }

    /// Where the items of each number begin, when the numbers follow each other in `order`.
    private static func starts(_ counts: [Int], in order: [UInt32]) -> [Int] {
        var (starts, total) = (counts, 0)
        for number in order {
            starts[Int(number)] = total
            total += counts[Int(number)]
        }
        return starts
    }

    /// The last event of each key unless it is a removal, by key.
    private func livingDocuments() -> [Event] {
        var counts = [Int](repeating: 0, count: conversations.count)
        for event in events { counts[Int(event.conversation)] += 1 }
        let order = conversations.sorted()
        var next = Self.starts(counts, in: order)
        return [Event](unsafeUninitializedCapacity: events.count) { dealt, kept in
            for event in events {
                dealt.initializeElement(at: next[Int(event.conversation)], to: event)
                next[Int(event.conversation)] += 1
            }
            var start = 0
            for conversation in order {
                let end = next[Int(conversation)]
                // Only edits and erasures come out of order. The sort is stable.
                if (start + 1..<end).contains(where: { dealt[$0 - 1].seq > dealt[$0].seq }) {
                    var own = UnsafeMutableBufferPointer(rebasing: dealt[start..<end])
                    own.sort { $0.seq < $1.seq }
                }
                for place in start..<end where !dealt[place].isRemoval {
                    if place + 1 < end, dealt[place + 1].seq == dealt[place].seq { continue }
                    dealt[kept] = dealt[place]
                    kept += 1
                }
                start = end
            }
        }
    }

    private func writeSenders(
        _ order: [UInt32], counts: [Int], of documents: [Event], to writer: inout SegmentWriter
    ) throws(SearchError) {
        var next = Self.starts(counts, in: order)
        var dealt = [UInt32](repeating: 0, count: documents.count)
        for (number, document) in documents.enumerated() {
            dealt[next[Int(document.sender)]] = UInt32(number)
            next[Int(document.sender)] += 1
        }
        var start = 0
        for sender in order {
            let end = next[Int(sender)]
            for place in start..<end { writer.append(document: dealt[place]) }
            try writer.endTerm(.sender(senders.id(sender)))
            start = end
        }
    }

    /// Deals all words to their terms as document << shift | position, and writes the lists.
    private func writeTerms<Word: FixedWidthInteger & UnsignedInteger>(
        of documents: [Event], as: Word.Type, shift: Int, to writer: inout SegmentWriter,
        _ pause: () -> Void
    ) throws(SearchError) {
        let terms = words.terms
        let order = terms.sorted()
        // The words of versions that have lost are counted too, and their room stays unused.
        var counts = [Int](repeating: 0, count: terms.count)
        counts.withUnsafeMutableBufferPointer { [words] counts in
            words.visit(0..<UInt32(words.end)) { term, _ in counts[term] &+= 1 }
        }
        let starts = Self.starts(counts, in: order)
        var ends = starts
        let dealt = UnsafeMutableBufferPointer<Word>.allocate(capacity: words.end)
        defer { dealt.deallocate() }
        ends.withUnsafeMutableBufferPointer { [words] buffer in
            let ends = buffer
            for number in documents.indices {
                if number % 512 == 0 { pause() }
                let head = Word(truncatingIfNeeded: number &<< shift)
                words.visit(documents[number].words) { term, position in
                    let place = ends[term]
                    ends[term] = place &+ 1
                    dealt.initializeElement(at: place, to: head | Word(position))
                }
            }
        }
        var positions: [UInt32] = []
        for term in order {
            let own = dealt[starts[Int(term)]..<ends[Int(term)]]
            Self.append(.init(rebasing: own), shift: shift, &positions, to: &writer)
            let result = terms.withBytes(term) { word in
                Result { () throws(SearchError) in try writer.endTerm(word) }
            }
            try result.get()
        }
    }

    /// Makes postings of the words of one term.
    @inline(__always)
    private static func append<Word: FixedWidthInteger & UnsignedInteger>(
        _ words: UnsafeMutableBufferPointer<Word>, shift: Int, _ positions: inout [UInt32],
        to writer: inout SegmentWriter
    ) {
        let mask = (1 as Word) &<< shift &- 1
        var start = 0
        while start < words.count {
            let word = words[start]
            let document = UInt32(truncatingIfNeeded: word &>> shift)
            var end = start &+ 1
            while end < words.count, words[end] ^ word <= mask { end &+= 1 }
            if end == start &+ 1 {
                withUnsafePointer(to: UInt32(truncatingIfNeeded: word & mask)) {
                    writer.append(document: document, positions: .init(start: $0, count: 1))
                }
            } else {
                let count = end &- start
                if positions.count < count { positions = .init(repeating: 0, count: 2 * count) }
                positions.withUnsafeMutableBufferPointer { room in
                    var own = UnsafeMutableBufferPointer(rebasing: room[..<count])
                    var isAscending = true
                    for place in 0..<count {
                        own[place] = UInt32(truncatingIfNeeded: words[start &+ place] & mask)
                        if place > 0, own[place &- 1] > own[place] { isAscending = false }
                    }
                    if !isAscending { own.sort() }
                    writer.append(document: document, positions: UnsafeBufferPointer(own))
                }
            }
            start = end
        }
    }
}

/// The largest number of which all distances between times are multiples.
enum TimeUnit {
    static func divisor(_ left: UInt64, _ right: UInt64) -> UInt64 {
        var (left, right) = (left, right)
        if left == 1 { return 1 }
        while right != 0 { (left, right) = (right, left % right) }
        return left
    }
}
