/// Finds Exif data and XMP properties by their signatures, in JPEG, HEIC, AVIF, WebP and TIFF.
///
/// Following each container would need a parser for each, and could not stream: some phones write
/// the index of a HEIC file after its data. A search also finds the metadata of embedded pictures.
/// Nothing is changed unless ten or more bytes match, which compressed pixels never do by accident.
struct PictureScanner {
    /// Real files have a few Exif headers. Each costs some work, so a crafted file gets no more.
    var headersLeft = 256

    /// Erases locations, and moves the window's start up to `end`. True when it stops earlier, at a
    /// video: phones append one to a "motion photo".
    mutating func scan(_ window: inout Window, until end: Int) -> Bool {
        while window.start < end {
            switch window.bytes[window.start] {
            case 0xFF where window.byte(at: 1) == 0xE1:
                guard headersLeft > 0, window.has("Exif\0\0", at: 4) else { break }
                headersLeft -= 1
                // A JPEG segment has a length, so a wrong offset in it cannot reach the picture.
                window.edit((window.number(2, at: 2) ?? 0) - 8, at: 10, Exif.eraseLocation)
                window.start += 10
            case UInt8(ascii: "I"), UInt8(ascii: "M"):
                guard headersLeft > 0, Exif.isHeader(window) else { break }
                headersLeft -= 1
                Exif.eraseLocation(&window)
            case UInt8(ascii: ":") where window.byte(at: 1) == UInt8(ascii: "G"):
                Coordinates.eraseProperty(&window)
            case 0 where window.byte(at: 4) == UInt8(ascii: "f"):
                if window.has("\0\0\0", at: 0), MovieWalker.isMovie(window) { return true }
            default: break
            }
            window.start += 1
        }
        return false
    }

    /// Erases the locations in a block of metadata.
    static func eraseLocations(_ block: inout Window) {
        var scanner = PictureScanner(headersLeft: 1)
        _ = scanner.scan(&block, until: block.bytes.count)
    }
}
