/// Exif data: a TIFF header, and directories of 12-byte entries. One entry of the first directory
/// points to the GPS directory.
enum Exif {
    private static let entryBytes = 12
    private static let gpsTag = 0x8825
    private static let lastGPSTag = 0x1F
    /// Cameras write a few dozen entries, and values of a few dozen bytes about the place.
    private static let entriesMax = 256
    private static let valueBytesMax = 1_024
    /// Bytes of one value, by type.
    private static let typeBytes = [0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8]

    static func isHeader(_ window: Window) -> Bool {
        window.has("II*\0", at: 0) || window.has("MM\0*", at: 0)
    }

    /// Empties the GPS directory of the Exif data at the start of the window.
    static func eraseLocation(_ window: inout Window) {
        let isBigEndian = window.has("MM", at: 0)
        func number(_ length: Int, at offset: Int) -> Int {
            window.number(length, at: offset, isBigEndian: isBigEndian) ?? 0
        }
        func entries(ofDirectory offset: Int) -> [Int] {
            let count = number(2, at: offset)
            guard offset >= 8, count <= entriesMax, window.holds(count * entryBytes, at: offset + 2)
            else { return [] }
            return (0..<count).map { offset + 2 + $0 * entryBytes }
        }
        let pointer = entries(ofDirectory: number(4, at: 4)).first {
            number(2, at: $0) == gpsTag && number(4, at: $0 + 4) == 1
        }
        guard let pointer else { return }
        let directory = number(4, at: pointer + 8)
        let entries = entries(ofDirectory: directory)
        let types = entries.map { number(2, at: $0 + 2) }
        // An editor may have left a stale pointer, which leads to anything.
        guard let first = entries.first, number(2, at: first) <= lastGPSTag,
            types.allSatisfy({ (1..<typeBytes.count).contains($0) })
        else { return }
        for (entry, type) in zip(entries, types) {
            let length = typeBytes[type] * number(4, at: entry + 4)
            let offset = number(4, at: entry + 8)
            // A value of up to four bytes is in the entry itself.
            if (5...valueBytesMax).contains(length), offset >= 8 { window.fill(length, at: offset) }
        }
        // Zeros are a valid directory: no entries, and no next one.
        window.fill(2 + entries.count * entryBytes, at: directory)
    }
}
