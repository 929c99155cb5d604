/// A chunk of a PNG file: length, type, data and a CRC-32 of type and data.
enum PNGChunk {
    static let signatureBytes: UInt64 = 8

    private static let crcTable = (0..<256 as Range<UInt32>).map { byte in
        (0..<8).reduce(byte) { crc, _ in crc & 1 == 1 ? 0xEDB8_8320 ^ (crc >> 1) : crc >> 1 }
    }

    /// Erases the location in the chunk at the start of the window; returns the chunk's size.
    static func step(_ window: inout Window) -> UInt64 {
        let length = window.number(4, at: 0) ?? 0
        let types: [StaticString] = ["eXIf", "iTXt", "tEXt", "zTXt"]
        if types.contains(where: { window.has($0, at: 4) }) {
            window.edit(4 + length + 4, at: 4, eraseLocation)
        }
        return UInt64(12 + length)
    }

    /// The window holds type, data and CRC.
    private static func eraseLocation(_ chunk: inout Window) {
        let before = chunk.bytes
        let length = before.count - 8
        if isOpaque(chunk) {
            // Readers skip a chunk whose type they do not know, if it starts in lower case.
            chunk.write("frEe".utf8, at: 0)
            chunk.fill(length, at: 4)
        } else {
            chunk.edit(length, at: 4, PictureScanner.eraseLocations)
        }
        if chunk.bytes == before { return }
        let crc = ~chunk.bytes.dropLast(4).reduce(UInt32.max) { crc, byte in
            crcTable[Int(UInt8(truncatingIfNeeded: crc) ^ byte)] ^ (crc >> 8)
        }
        chunk.write([24, 16, 8, 0].map { UInt8(truncatingIfNeeded: crc >> $0) }, at: 4 + length)
    }

    /// True for chunks that go as a whole: metadata that is compressed or written in hexadecimal,
    /// which cannot be edited in place, and ImageMagick's copies of single GPS tags.
    private static func isOpaque(_ chunk: Window) -> Bool {
        let keywords: [StaticString] = [
            "Raw profile type exif", "Raw profile type APP1", "Raw profile type xmp",
            "XML:com.adobe.xmp\0\u{1}", "exif:GPS",
        ]
        return keywords.contains { chunk.has($0, at: 4) } || chunk.has("zTXtXML:com.adobe", at: 0)
    }
}
