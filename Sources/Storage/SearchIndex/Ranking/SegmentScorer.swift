/// Scores documents of one segment, in ascending order.
struct SegmentScorer {
    private let relevance: Relevance
    private let lengths: UnsafePointer<UInt8>
    /// The words that the segment has, in the order of the search.
    private var cursors: [PostingsCursor] = []
    private var words: [Int] = []

    init(_ relevance: Relevance, _ part: Int, _ reader: SegmentReader) {
        self.relevance = relevance
        lengths = reader.lengths
        for (index, postings) in relevance.terms[part].postings.enumerated() {
            guard let postings else { continue }
            cursors.append(PostingsCursor(postings, in: reader))
            words.append(index)
        }
    }

    /// The score of a document.
    mutating func score(_ document: UInt32) -> Double {
        var sum = 0.0
        for index in cursors.indices {
            cursors[index].advance(to: document)
            if cursors[index].document == document {
                sum += relevance.contribution(
                    words[index], frequency: cursors[index].frequency(),
                    length: lengths[Int(document)])
            }
        }
        return sum
    }

    /// Adds up the scores of the first `count` of a block of ascending documents, of which the
    /// others are higher still; false if none has a word. It goes word by word, so a word that is
    /// rare there costs next to nothing.
    mutating func add(to scores: inout [Double], of documents: [UInt32], count: Int) -> Bool {
        let (relevance, lengths, words) = (relevance, lengths, words)
        let last = documents[count - 1]
        var hasAny = false
        cursors.withUnsafeMutableBufferPointer { cursors in
            for index in cursors.indices {
                var place = 0
                while place < count {
                    cursors[index].advance(to: documents[place])
                    let found = cursors[index].document
                    if found > last { break }
                    place = BitPacking.countBelow(found, documents)
                    if documents[place] != found { continue }
                    scores[place] += relevance.contribution(
                        words[index], frequency: cursors[index].frequency(),
                        length: lengths[Int(found)])
                    hasAny = true
                    place &+= 1
                }
            }
        }
        return hasAny
    }

    /// No document below this one is left that has a word.
    var lowest: UInt32 { cursors.reduce(PostingsCursor.end) { min($0, $1.document) } }

    /// Begins again at the first document.
    mutating func rewind() {
        for index in cursors.indices { cursors[index].rewind(to: 0) }
    }

    var work: Int { cursors.reduce(0) { $0 + $1.work } }
    var isCorrupt: Bool { cursors.contains { $0.isCorrupt } }
}
