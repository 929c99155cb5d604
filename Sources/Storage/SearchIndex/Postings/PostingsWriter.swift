internal import Bytes

/// Builds one list of postings after another, with reused buffers. A list is held whole until its
/// end is known, because its skips stand in front of it.
///
/// Adding a posting only stores its numbers. All else is done for a block at once.
struct PostingsWriter: ~Copyable {
    /// The postings of the open block.
    private let documents: UnsafeMutableBufferPointer<UInt32> =
        .allocate(capacity: BitPacking.laneNumbers)
    private let frequencies: UnsafeMutableBufferPointer<UInt32> =
        .allocate(capacity: BitPacking.laneNumbers)
    private var held: Int = 0
    /// Their positions: a posting's first, and then each minus the one before.
    private var steps: UnsafeMutableBufferPointer<UInt32> = .allocate(capacity: 256)
    private var stepCount: Int = 0
    private var closedDocuments: Int = 0
    private var previous: UInt32 = .max
    private var skips: ByteWriter = ByteWriter()
    private var blocks: [UInt8] = []
    private var bound: PostingsBound = PostingsBound()

    deinit {
        documents.deallocate()
        frequencies.deallocate()
        steps.deallocate()
    }

    /// Documents in the list so far.
    var documentCount: Int { closedDocuments + held }

    /// True when ``closeBlock(lengths:)`` must come before the next posting.
    @inline(__always)
    var isBlockFull: Bool { held == BitPacking.laneNumbers }

    /// Adds the next posting; documents ascend, positions do not descend. Each posting of a word
    /// has one or more, those of other terms have none.
    @inline(__always)
    mutating func append(document: UInt32, positions: UnsafeBufferPointer<UInt32>) {
        documents[held] = document
        frequencies[held] = UInt32(truncatingIfNeeded: positions.count)
        held &+= 1
        var place = stepCount
        stepCount &+= positions.count
        if stepCount > steps.count { growSteps(keeping: place) }
        // Nearly all postings have one position, and entering a loop costs more than storing it.
        if positions.count == 1 {
            steps[place] = positions[0]
            return
        }
        var before: UInt32 = 0
        for position in positions {
            steps[place] = position &- before
            (before, place) = (position, place &+ 1)
        }
    }

    @inline(never)
    private mutating func growSteps(keeping count: Int) {
        let larger = UnsafeMutableBufferPointer<UInt32>.allocate(capacity: 2 * stepCount)
        _ = larger.initialize(fromContentsOf: steps[..<count])
        steps.deallocate()
        steps = larger
    }

    /// Packs the full block. `lengths` has the ``LengthCode`` of each document of the segment.
    mutating func closeBlock(lengths: [UInt8]) {
        let blockBound = heldBound(lengths)
        var (before, widest): (UInt32, UInt32) = (previous, 0)
        let gaps = documents
        for index in 0..<BitPacking.laneNumbers {
            let document = gaps[index]
            gaps[index] = document &- before &- 1
            before = document
            widest |= gaps[index]
        }
        previous = before
        let documentWidth = BitPacking.width(of: widest)
        if let base = gaps.baseAddress {
            BitPacking.appendLanes(base, width: documentWidth, to: &blocks)
        }
        if blockBound.frequency > 1 { appendFrequencies() }
        let positions = UnsafeBufferPointer(rebasing: steps[..<stepCount])
        let positionWidth = BitPacking.width(of: positions.reduce(0, |))
        BitPacking.appendRun(positions, width: positionWidth, to: &blocks)
        skips.write(fixed: previous)
        skips.write(fixed: UInt32(blocks.count))
        skips.write(fixed: UInt16(documentWidth | positionWidth << 8))
        skips.write(fixed: blockBound.stored)
        bound.include(blockBound)
        closedDocuments += held
        (held, stepCount) = (0, 0)
    }

    private func heldBound(_ lengths: [UInt8]) -> PostingsBound {
        var bound = PostingsBound()
        if stepCount == held {
            var shortest = UInt8.max
            for document in documents[..<held] { shortest = min(shortest, lengths[Int(document)]) }
            if held > 0 { bound.include(frequency: 1, lengthCode: shortest) }
            return bound
        }
        for index in 0..<held {
            bound.include(
                frequency: Int(frequencies[index]), lengthCode: lengths[Int(documents[index])])
        }
        return bound
    }

    private mutating func appendFrequencies() {
        let frequencies = frequencies
        blocks.append(atMost: 1 + frequencies.count * (1 + ReservedBytes.varintBytesMax)) { bytes in
            bytes.write(UInt8(frequencies.count { $0 > 1 }))
            for index in frequencies.indices where frequencies[index] > 1 {
                bytes.write(UInt8(truncatingIfNeeded: index))
                bytes.write(varint: UInt64(frequencies[index] &- 1))
            }
        }
    }

    /// Appends the list to `list`, and makes ready for the next.
    mutating func finish(lengths: [UInt8], into list: inout [UInt8]) {
        if closedDocuments > 0 {
            bound.include(heldBound(lengths))
            withUnsafeBytes(of: bound.stored.littleEndian) { list.append(contentsOf: $0) }
            list += skips.bytes
            list += blocks
            blocks.removeAll(keepingCapacity: true)
            skips.removeAll()
            (closedDocuments, bound) = (0, PostingsBound())
        }
        appendHeld(to: &list)
        (held, stepCount, previous) = (0, 0, .max)
    }

    private func appendHeld(to list: inout [UInt8]) {
        let (documents, frequencies, steps, held) = (documents, frequencies, steps, held)
        var (before, place) = (previous, 0)
        list.append(atMost: (2 * held + stepCount) * ReservedBytes.varintBytesMax) { bytes in
            for index in 0..<held {
                let (document, frequency) = (documents[index], frequencies[index])
                bytes.write(varint: UInt64(document &- before &- 1) << 1 | (frequency > 1 ? 1 : 0))
                before = document
                if frequency > 1 { bytes.write(varint: UInt64(frequency &- 2)) }
                let end = place &+ Int(frequency)
                while place < end {
                    bytes.write(varint: UInt64(steps[place]))
                    place &+= 1
                }
            }
        }
    }
}
