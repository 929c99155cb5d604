/// The bytes of one file, piece by piece.
package struct ChunkReader {
    let read: () throws -> [UInt8]?

    /// The next piece, never empty, or nil at the end.
    package func next() throws -> [UInt8]? { try read() }
}
