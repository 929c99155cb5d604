/// Walks the boxes of an MP4 or QuickTime file. A box is a size, a type and its content, which may
/// be more boxes. Sound and frames are skipped unread.
struct MovieWalker {
    /// A box whose content is being walked.
    private struct Parent {
        /// Bytes of it that are still to come.
        var left: UInt64
        /// Its boxes are the values of metadata.
        let isList: Bool
    }

    private static let depthMax = 8
    private static let pictureBrands: [StaticString] = ["hei", "hev", "mif", "msf", "avi"]
    private static let containers: [StaticString] = ["moov", "trak", "udta", "meta", "ilst"]
    private static let xyz = [0xA9] + Array("xyz".utf8)

    private var parents: [Parent] = []

    /// True at the first box of a video. HEIC and AVIF pictures start with the same box.
    static func isMovie(_ window: Window) -> Bool {
        window.has("ftyp", at: 4) && !pictureBrands.contains { window.has($0, at: 8) }
    }

    /// Erases the location in the box at the start of the window. Returns the distance to the next
    /// box, or nil when none can follow.
    mutating func step(_ window: inout Window) -> UInt64? {
        while parents.last?.left == 0 { parents.removeLast() }
        let parent = parents.last
        guard let size = Self.size(window), size <= parent?.left ?? .max else {
            // QuickTime ends some lists with four zeros.
            return parents.popLast()?.left
        }
        if parent != nil { parents[parents.count - 1].left -= size }
        if parents.count < Self.depthMax, let header = Self.header(ofContainer: window),
            header <= size
        {
            parents.append(Parent(left: size - header, isList: window.has("ilst", at: 4)))
            return header
        }
        Self.eraseLocation(&window, Int(size), isValue: parent?.isList ?? false)
        return size
    }

    private static func size(_ window: Window) -> UInt64? {
        guard let size = window.number(4, at: 0) else { return nil }
        if size != 1 { return size >= 8 ? UInt64(size) : nil }
        guard let high = window.number(4, at: 8), let low = window.number(4, at: 12), high < 1 << 16
        else { return nil }
        let long = UInt64(high << 32 | low)
        return long >= 16 ? long : nil
    }

    /// Bytes before the first box inside; nil for a box that is not walked.
    private static func header(ofContainer window: Window) -> UInt64? {
        guard containers.contains(where: { window.has($0, at: 4) }) else { return nil }
        let header = window.number(4, at: 0) == 1 ? 16 : 8
        // In MP4, `meta` starts with a version and flags. In QuickTime it does not.
        let hasVersion = window.has("meta", at: 4) && window.number(4, at: header) == 0
        return UInt64(hasVersion ? header + 4 : header)
    }

    private static func eraseLocation(_ window: inout Window, _ size: Int, isValue: Bool) {
        if isValue {
            // Apple's form: a `data` box with a type, a language and the text.
            window.edit(size, at: 0) { Coordinates.erasePoint(&$0, at: 24) }
        } else if window.has(xyz, at: 4) || window.has("loci", at: 4) {
            window.write("free".utf8, at: 4)
            window.fill(size - 8, at: 8)
        } else if window.has("uuid", at: 4) || window.has("XMP_", at: 4) {
            window.edit(size, at: 0, PictureScanner.eraseLocations)
        }
    }
}
