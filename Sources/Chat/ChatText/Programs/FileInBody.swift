/// Takes a file of a known size out of a request's body as that arrives: all of the body, or one
/// part of a ``Multipart``. It holds about one piece at a time.
package struct FileInBody: Sendable {
    /// The body has no file of the size that was announced.
    package struct WrongSize: Error {}

    /// Bytes before the file, and behind it, in a multipart body.
    private static let envelopeBytesMax = 64 << 10

    private let multipart: Multipart?
    private let pieceBytes: Int
    private var isAtFile: Bool
    private var leftBytes: UInt64
    private var pending: [UInt8] = []

    package init(size: UInt64, multipart: Multipart?, pieceBytes: Int) {
        (leftBytes, self.multipart, self.pieceBytes) = (size, multipart, pieceBytes)
        isAtFile = multipart == nil
    }

    /// Takes the next bytes of the body, and returns whole pieces of the file. The last piece waits
    /// for ``finish()``, so that a file with a wrong size is never complete.
    package mutating func add(_ bytes: some Sequence<UInt8>) throws(WrongSize) -> [[UInt8]] {
        pending += bytes
        if !isAtFile {
            guard pending.count >= Self.envelopeBytesMax else { return [] }
            try skipEnvelope()
        }
        let slack = multipart == nil ? 0 : Self.envelopeBytesMax
        guard UInt64(max(0, pending.count - slack)) <= leftBytes else { throw WrongSize() }
        var pieces: [[UInt8]] = []
        while pending.count >= pieceBytes, leftBytes > pieceBytes {
            pieces.append(Array(pending.prefix(pieceBytes)))
            pending.removeFirst(pieceBytes)
            leftBytes -= UInt64(pieceBytes)
        }
        return pieces
    }

    /// The body has ended. Returns the remaining pieces.
    package mutating func finish() throws(WrongSize) -> [[UInt8]] {
        if !isAtFile { try skipEnvelope() }
        let pieces = try add([])
        guard let count = Int(exactly: leftBytes), count <= pending.count,
            pending[count...].starts(with: multipart?.delimiter ?? [])
        else { throw WrongSize() }
        return pieces + (count > 0 ? [Array(pending.prefix(count))] : [])
    }

    private mutating func skipEnvelope() throws(WrongSize) {
        let parts = multipart?.parts(in: Array(pending.prefix(Self.envelopeBytesMax))) ?? []
        guard let file = parts.first(where: \.isFile) ?? parts.first else { throw WrongSize() }
        pending.removeFirst(file.value.lowerBound)
        isAtFile = true
    }
}
