/// Removes from a photo or video the place where it was taken, while the file streams by.
///
/// It overwrites the coordinates and nothing else. The file keeps its length, so every offset in it
/// stays right, and no pixel is decoded. The first bytes decide the format; other files pass as
/// they are. docs/operate/security.md lists what is found and what is not.
package struct LocationFilter: Sendable {
    /// A format's metadata may reach this far beyond the byte that announces it.
    static let reach = 128 << 10

    private enum Format {
        case undecided
        case other
        case picture(PictureScanner)
        case png
        case movie(MovieWalker)
    }

    private var format = Format.undecided
    /// Bytes that were taken and not yet returned.
    private var held: [UInt8] = []
    /// Bytes from the start of ``held`` on that need no look. They may not have arrived yet.
    private var passing: UInt64 = 0

    package init() {}

    /// Takes the next bytes and returns those that are ready, which may be none.
    package mutating func take(_ bytes: [UInt8]) -> [UInt8] {
        if case .other = format, held.isEmpty { return bytes }
        if held.isEmpty { held = bytes } else { held += bytes }
        // Waiting for twice the reach keeps the copying linear, however small the pieces are.
        return held.count < 2 * Self.reach ? [] : release(held.count - Self.reach)
    }

    /// Returns the rest, at the end of the file.
    package mutating func finish() -> [UInt8] { release(held.count) }

    private mutating func release(_ count: Int) -> [UInt8] {
        var window = Window(held)
        held = []
        while passing < count {
            window.start = Int(passing)
            passing += step(&window, until: count)
        }
        if case .other = format { return window.bytes }
        passing -= UInt64(count)
        held = Array(window.bytes[count...])
        return Array(window.bytes[..<count])
    }

    /// Handles what stands at the start of the window; returns how many bytes are done with.
    private mutating func step(_ window: inout Window, until end: Int) -> UInt64 {
        switch format {
        case .undecided:
            format = Self.format(of: window)
            if case .png = format { return PNGChunk.signatureBytes }
            return 0
        case .other:
            return UInt64(window.count)
        case .png:
            return PNGChunk.step(&window)
        case .picture(var scanner):
            let start = window.start
            scanner.scan(&window, until: end)
            format = .picture(scanner)
            return UInt64(window.start - start)
        case .movie(var walker):
            let count = walker.step(&window)
            format = count == nil ? .other : .movie(walker)
            return count ?? 0
        }
    }

    private static func format(of window: Window) -> Format {
        if window.has([0x89, 0x50, 0x4E, 0x47], at: 0) { return .png }
        // Old QuickTime files have no box that names their type.
        let isOldMovie = ["moov", "mdat", "wide"].contains { window.has($0.utf8, at: 4) }
        if isOldMovie || MovieWalker.isMovie(window) { return .movie(MovieWalker()) }
        let isPicture =
            window.has([0xFF, 0xD8, 0xFF], at: 0) || window.has("WEBP", at: 8)
            || window.has("ftyp", at: 4) || Exif.isHeader(window)
        return isPicture ? .picture(PictureScanner()) : .other
    }
}
