/// Lists of which a document must be in one. Each is either asked by a cursor, which decodes only
/// what is needed, or was read into a bitmap, which answers for any number of lists at once.
struct ListGroup {
    /// An upper bound of the documents in the lists.
    let documents: Int
    /// The longest first, because it most often ends the asking.
    private(set) var cursors: [PostingsCursor]
    private let bitmap: DocumentBitmap?
    /// The last question to the bitmap and its answer, which holds for the documents between them.
    private var gap: (from: UInt32, next: UInt32) = (PostingsCursor.end, PostingsCursor.end)

    init(
        asking lists: [TermPostings], besides bitmap: DocumentBitmap? = nil, documents: Int,
        in reader: SegmentReader
    ) {
        self.documents = documents
        self.bitmap = bitmap
        cursors = lists.sorted { $0.documents > $1.documents }
            .map { PostingsCursor($0, in: reader) }
    }

    /// The first document at or above `document` that is in a list. Documents ascend, but for
    /// ``rewind(to:)``.
    mutating func next(from document: UInt32) -> UInt32 {
        if document < gap.from || document > gap.next {
            gap = (document, bitmap?.next(from: document) ?? PostingsCursor.end)
        }
        var nearest = gap.next
        cursors.withUnsafeMutableBufferPointer { cursors in
            var index = 0
            while nearest != document, index < cursors.count {
                cursors[index].advance(to: document)
                nearest = min(nearest, cursors[index].document)
                index &+= 1
            }
        }
        return nearest
    }

    mutating func rewind(to document: UInt32) {
        for index in cursors.indices { cursors[index].rewind(to: document) }
    }
}
