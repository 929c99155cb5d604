internal import Bytes

/// The numbers of the segment format. A segment is the index of some documents and never changes
/// once it is finished. ``SegmentCheck`` is the rule for a valid segment, as code.
///
/// Layout: docs/formats/search-segment.md.
enum SegmentFormat {
    static let magic: UInt64 = 0x4745_5350_4741_4D  // "MAGPSEG"
    static let version: UInt32 = 2
    static let pieceBytes = 65_536
    static let blockDocuments = 128
    static let blockEntryBytes = 32
    static let conversationBytes = 28
    static let senderBytes = 16
    static let dictionaryTerms = 32
    static let termEntryBytes = 12
    static let skipBytes = 14
    static let listHeadBytes = 4
    static let inlineDocumentsMax = 2
    static let termBytesMax = 255
    static let documentsMax = 1 << 30
    /// Words of one document that are indexed; also bounds what a frequency may be.
    static let documentWordsMax = 65_535
    static let ending = ".segment"

    /// The name of a segment's file.
    static func name(_ fileID: UInt64) -> String { Hex.encode(word: fileID) + ending }

    /// The sections, in their order.
    enum Section: Int, CaseIterable, Sendable {
        case documents, blocks, conversations, senders, lengths, postings, dictionary, terms
    }
}

/// The last bytes of a segment: where its sections end, what is true of all its documents, and
/// checksums.
///
/// Layout: docs/formats/search-segment.md.
struct SegmentFooter: Equatable, Sendable {
    static let bytes = 160

    var ends: [UInt64]
    var fileID: UInt64
    var documents: UInt32
    var terms: UInt32
    var words: UInt64
    var minTime: UInt64
    var maxTime: UInt64
    var timeUnit: UInt64
    var tokens: TokenVersion
    var tableChecksum: UInt64

    func encode(at offset: UInt64) -> [UInt8] {
        var writer = ByteWriter(capacity: Self.bytes)
        for end in ends { writer.write(fixed: end) }
        writer.write(fixed: fileID)
        writer.write(fixed: documents)
        writer.write(fixed: terms)
        writer.write(fixed: words)
        writer.write(fixed: minTime)
        writer.write(fixed: maxTime)
        writer.write(fixed: timeUnit)
        writer.write(fixed: tokens.tokenizer)
        writer.write(fixed: tokens.unicode)
        writer.write(fixed: UInt32(0))
        writer.write(fixed: SegmentFormat.version)
        writer.write(fixed: UInt64(0))
        writer.write(fixed: tableChecksum)
        let seed = Checksum.seed(file: fileID, offset: offset)
        writer.write(fixed: Checksum.xxh3(writer.bytes, seed: seed))
        writer.write(fixed: SegmentFormat.magic)
        return writer.bytes
    }

    /// The footer in `bytes`, or what is wrong with it.
    static func decode(
        _ bytes: UnsafeRawBufferPointer, of file: SegmentFile, at offset: UInt64
    ) throws(SearchError) -> SegmentFooter {
        let fileID = file.fileID
        guard bytes.count == Self.bytes else {
            throw file.corruption(offset, "a footer", "\(bytes.count) bytes")
        }
        func word(_ at: Int) -> UInt64 {
            UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: at, as: UInt64.self))
        }
        func half(_ at: Int) -> UInt32 {
            UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: at, as: UInt32.self))
        }
        func expect(_ at: Int, _ name: String, _ expected: UInt64) throws(SearchError) {
            if word(at) == expected { return }
            throw file.corruption(offset + UInt64(at), "\(name) \(expected)", "\(word(at))")
        }
        try expect(152, "magic", SegmentFormat.magic)
        try expect(64, "file id", fileID)
        let seed = Checksum.seed(file: fileID, offset: offset)
        let checked = UnsafeRawBufferPointer(rebasing: bytes[..<144])
        try expect(144, "footer checksum", Checksum.xxh3(checked, seed: seed))
        if half(124) != SegmentFormat.version {
            throw .otherFormat(file: file.path, version: half(124))
        }
        try expect(120, "zero and version", UInt64(SegmentFormat.version) << 32)
        try expect(128, "zero", 0)
        let footer = SegmentFooter(
            ends: (0..<8).map { word($0 * 8) }, fileID: fileID, documents: half(72),
            terms: half(76), words: word(80), minTime: word(88), maxTime: word(96),
            timeUnit: word(104), tokens: TokenVersion(tokenizer: half(112), unicode: half(116)),
            tableChecksum: word(136))
        return footer
    }
}

/// How words were cut from messages; segments of another way are rebuilt.
package struct TokenVersion: Equatable, Sendable {
    /// Version of the tokenizer's rules.
    package var tokenizer: UInt32
    /// Version of Unicode, major × 65,536 + minor × 256 + update.
    package var unicode: UInt32

    /// Those of ``Tokenizer``.
    package static let current = {
        let unicode = Tokenizer.unicodeVersion
        return TokenVersion(
            tokenizer: UInt32(Tokenizer.version),
            unicode: unicode / 10_000 << 16 | unicode / 100 % 100 << 8 | unicode % 100)
    }()

    /// Rules and tables.
    package init(tokenizer: UInt32, unicode: UInt32) {
        self.tokenizer = tokenizer
        self.unicode = unicode
    }
}
