/// Beginnings of pictures of 640 × 480 pixels, as the formats' specifications have them.
package enum PictureSamples {
    /// A format and its bytes.
    package static let all: [(name: String, bytes: [UInt8])] = [
        (
            "PNG",
            [0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A, 0, 0, 0, 13] + Array("IHDR".utf8)
                + [0, 0, 2, 0x80, 0, 0, 1, 0xE0, 8, 6, 0, 0, 0]
        ),
        ("GIF", Array("GIF89a".utf8) + [0x80, 2, 0xE0, 1, 0xF7, 0, 0]),
        (
            "BMP from the top",
            Array("BM".utf8) + [UInt8](repeating: 0, count: 12) + [40, 0, 0, 0]
                + [0x80, 2, 0, 0, 0x20, 0xFE, 0xFF, 0xFF]
        ),
        ("WebP", webP("VP8 ", [0, 0, 0, 0x9D, 0x01, 0x2A, 0x80, 2, 0xE0, 1])),
        ("WebP without loss", webP("VP8L", [0x2F, 0x7F, 0xC2, 0x77, 0, 0, 0, 0, 0, 0])),
        ("WebP with more", webP("VP8X", [0x10, 0, 0, 0, 0x7F, 2, 0, 0xDF, 1, 0])),
        (
            "JPEG behind a profile and filling",
            [0xFF, 0xD8, 0xFF, 0xE2, 0, 6, 1, 2, 3, 4, 0xFF, 0xFF, 0xC2, 0, 17, 8]
                + [1, 0xE0, 2, 0x80, 3]
        ),
    ]

    private static func webP(_ chunk: String, _ data: [UInt8]) -> [UInt8] {
        Array("RIFF".utf8) + [0, 0, 0, 0] + Array("WEBP".utf8) + Array(chunk.utf8)
            + [10, 0, 0, 0] + data
    }
}
