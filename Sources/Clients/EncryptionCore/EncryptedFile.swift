import ChatModel
package import Platform
import Secrets

/// The layout of an encrypted file: a header, then a box for each piece of the plain file.
package enum EncryptedFile {
    /// Bytes of a file key.
    package static let keyBytes = 32
    /// The index of a piece has 32 bits.
    package static let plainBytesMax = plainPieceBytes << 32

    static let header = Array("MAGPIE".utf8) + [0, 1]
    static let plainPieceBytes: UInt64 = 1 << 20
    static let pieceBytes = plainPieceBytes + UInt64(Box.overheadBytes)

    /// The bytes that a plain file of this size, at most ``plainBytesMax``, takes once encrypted.
    package static func size(ofPlain size: UInt64) -> UInt64 {
        UInt64(header.count) + size + pieceCount(ofPlain: size) * UInt64(Box.overheadBytes)
    }

    static func pieceCount(ofPlain size: UInt64) -> UInt64 {
        max(1, (size + plainPieceBytes - 1) / plainPieceBytes)
    }

    static func context(ofPiece index: UInt32) -> [UInt8] {
        EncryptionLabel.file.bytes + withUnsafeBytes(of: index.bigEndian, Array.init)
    }
}

/// Gives any range of an encrypted file while it holds only one piece in memory. An upload that
/// begins again gets the same bytes.
package struct FileEncryptor: Sendable {
    /// The plain file is not what it was when a piece was first read.
    package struct FileChanged: Error {}

    private let key: [UInt8]
    private let plainSize: UInt64
    private let random: any RandomSource
    private var made: [UInt64: (nonce: [UInt8], hash: [UInt8])] = [:]
    private var last: (index: UInt64, piece: [UInt8])?

    package init(key: [UInt8], plainSize: UInt64, random: any RandomSource) {
        precondition(plainSize <= EncryptedFile.plainBytesMax, "no disk holds such a file")
        self.key = key
        self.plainSize = plainSize
        self.random = random
    }

    /// Bytes of the encrypted file.
    package var size: UInt64 { EncryptedFile.size(ofPlain: plainSize) }

    /// What a message says of the file; nil until all pieces were read.
    package var digest: [UInt8]? {
        guard made.count == EncryptedFile.pieceCount(ofPlain: plainSize) else { return nil }
        return SHA256.hash(made.sorted { $0.key < $1.key }.flatMap(\.value.hash))
    }

    /// These bytes of the encrypted file. `plain` returns exactly the given range of the plain one.
    package mutating func read(
        _ range: Range<UInt64>, from plain: (Range<UInt64>) throws -> [UInt8]
    ) throws -> [UInt8] {
        precondition(range.upperBound <= size, "a read lies inside the file")
        let header = EncryptedFile.header
        var bytes = Array(header.dropFirst(Int(range.lowerBound)).prefix(range.count))
        while bytes.count < range.count {
            let offset = range.lowerBound + UInt64(bytes.count) - UInt64(header.count)
            let (index, start) = offset.quotientAndRemainder(dividingBy: EncryptedFile.pieceBytes)
            bytes += try piece(index, plain)[Int(start)...].prefix(range.count - bytes.count)
        }
        return bytes
    }

    private mutating func piece(
        _ index: UInt64, _ plain: (Range<UInt64>) throws -> [UInt8]
    ) throws -> [UInt8] {
        if let last, last.index == index { return last.piece }
        let start = index * EncryptedFile.plainPieceBytes
        let range = start..<min(start + EncryptedFile.plainPieceBytes, plainSize)
        let nonce = made[index]?.nonce ?? random.bytes(Box.nonceBytes)
        let context = EncryptedFile.context(ofPiece: UInt32(index))
        let piece = Box.seal(try plain(range), secret: key, context: context, nonce: nonce)
        let hash = SHA256.hash(piece)
        // Two texts under one key and nonce would give both away, so the second must not leave.
        if let first = made[index], first.hash != hash { throw FileChanged() }
        made[index] = (nonce, hash)
        last = (index, piece)
        return piece
    }
}

/// Decrypts a file that comes in parts of any size. Every member knows the key and can make pieces
/// that open, so nothing may be shown before ``finish()`` has checked the digest.
package struct FileDecryptor: Sendable {
    private let key: [UInt8]
    private let digest: [UInt8]
    private var hasHeader = false
    private var pending: [UInt8] = []
    private var hashes: [UInt8] = []

    package init(key: [UInt8], digest: [UInt8]) {
        self.key = key
        self.digest = digest
    }

    /// Takes the next bytes, and returns the plain bytes of the pieces that they complete. The last
    /// piece is held back.
    package mutating func take(_ bytes: [UInt8]) throws(FailedCheck) -> [UInt8] {
        pending += bytes
        var rest = pending[...]
        if !hasHeader {
            guard rest.count >= EncryptedFile.header.count else { return [] }
            guard rest.starts(with: EncryptedFile.header) else { throw .malformed }
            (hasHeader, rest) = (true, rest.dropFirst(EncryptedFile.header.count))
        }
        var plain: [UInt8] = []
        while rest.count > EncryptedFile.pieceBytes {
            let piece = rest.prefix(Int(EncryptedFile.pieceBytes))
            plain += try open(piece)
            hashes += SHA256.hash(Array(piece))
            rest = rest.dropFirst(piece.count)
        }
        pending = Array(rest)
        return plain
    }

    /// Checks the whole file, and returns the plain bytes of its last piece.
    package func finish() throws(FailedCheck) -> [UInt8] {
        guard hasHeader, !pending.isEmpty else { throw .malformed }
        guard SHA256.hash(hashes + SHA256.hash(pending)) == digest else { throw .digest }
        return try open(pending[...])
    }

    private func open(_ piece: ArraySlice<UInt8>) throws(FailedCheck) -> [UInt8] {
        guard let index = UInt32(exactly: hashes.count / SHA256.byteCount) else { throw .malformed }
        return try Box.open(piece, secret: key, context: EncryptedFile.context(ofPiece: index))
    }
}
