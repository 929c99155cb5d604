/// How many pixels a picture has, read from the beginning of its file: PNG, JPEG, GIF, WebP and
/// BMP, which all browsers show.
///
/// A few bytes can stand for billions of pixels, which a browser unpacks at once. So whoever shows
/// pictures of others wants to know their size first.
package struct PictureSize: Equatable, Sendable {
    /// From left to right.
    package var width: UInt32
    /// From top to bottom.
    package var height: UInt32

    package init(width: UInt32, height: UInt32) {
        self.width = width
        self.height = height
    }

    /// The size that a file's first bytes name; nil when they name none.
    package init?(of head: [UInt8]) {
        let size: PictureSize?
        if head.starts(with: [0x89, 0x50, 0x4E, 0x47]) {
            size = Self.pair(head, at: 16, bytes: 4, isBig: true)
        } else if head.starts(with: Array("GIF8".utf8)) {
            size = Self.pair(head, at: 6, bytes: 2, isBig: false)
        } else if head.starts(with: Array("BM".utf8)) {
            size = Self.pair(head, at: 18, bytes: 4, isBig: false).map {
                // A negative height means that the rows come from the top.
                let height = Int32(bitPattern: $0.height).magnitude
                return PictureSize(width: $0.width, height: height)
            }
        } else if head.starts(with: Array("RIFF".utf8)) {
            size = Self.webP(head)
        } else if head.starts(with: [0xFF, 0xD8]) {
            size = Self.jpeg(head)
        } else {
            size = nil
        }
        guard let size, size.width > 0, size.height > 0 else { return nil }
        self = size
    }

    private static func pair(
        _ head: [UInt8], at offset: Int, bytes: Int, isBig: Bool
    ) -> PictureSize? {
        guard let width = number(head, at: offset, bytes: bytes, isBig: isBig),
            let height = number(head, at: offset + bytes, bytes: bytes, isBig: isBig)
        else { return nil }
        return PictureSize(width: width, height: height)
    }

    private static func number(
        _ head: [UInt8], at offset: Int, bytes: Int, isBig: Bool
    ) -> UInt32? {
        guard offset + bytes <= head.count else { return nil }
        let part = head[offset..<(offset + bytes)]
        return (isBig ? Array(part) : part.reversed()).reduce(0) { $0 << 8 | UInt32($1) }
    }

    /// Its first chunk says how it is packed.
    private static func webP(_ head: [UInt8]) -> PictureSize? {
        guard head.count >= 30, head[8..<12].elementsEqual("WEBP".utf8) else { return nil }
        switch String(decoding: head[12..<16], as: UTF8.self) {
        case "VP8 ":
            return pair(head, at: 26, bytes: 2, isBig: false).map {
                PictureSize(width: $0.width & 0x3FFF, height: $0.height & 0x3FFF)
            }
        case "VP8L":
            return number(head, at: 21, bytes: 4, isBig: false).map {
                PictureSize(width: $0 & 0x3FFF + 1, height: $0 >> 14 & 0x3FFF + 1)
            }
        case "VP8X":
            return pair(head, at: 24, bytes: 3, isBig: false).map {
                PictureSize(width: $0.width + 1, height: $0.height + 1)
            }
        default: return nil
        }
    }

    /// Goes from segment to segment, over previews and colour profiles, to that of the frame.
    private static func jpeg(_ head: [UInt8]) -> PictureSize? {
        var place = 2
        while place + 4 <= head.count, head[place] == 0xFF {
            let marker = head[place + 1]
            // Filling between segments.
            if marker == 0xFF {
                place += 1
                continue
            }
            let isFrame = 0xC0...0xCF ~= marker && ![0xC4, 0xC8, 0xCC].contains(marker)
            if isFrame {
                return pair(head, at: place + 5, bytes: 2, isBig: true).map {
                    PictureSize(width: $0.height, height: $0.width)
                }
            }
            guard let length = number(head, at: place + 2, bytes: 2, isBig: true), length >= 2
            else { return nil }
            place += 2 + Int(length)
        }
        return nil
    }
}
