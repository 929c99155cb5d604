/// Coordinates as text. They are overwritten with spaces, which keeps the text around them valid.
enum Coordinates {
    /// XMP properties, after the colon of their namespace. The last is how DJI's drones spell it.
    private static let properties: [StaticString] = [
        "GPSLatitude", "GPSLongitude", "GPSAltitude", "GPSDestLatitude", "GPSDestLongitude",
        "GPSCoordinates", "GpsLatitude", "GpsLongitude", "GpsLongtitude",
    ]
    private static let characters = Array("0123456789+-.,/ NSEW".utf8)
    private static let bytesMax = 64

    /// Erases the value of the XMP property whose colon starts the window, if it is a coordinate.
    /// It may be written as an attribute or as an element.
    static func eraseProperty(_ window: inout Window) {
        guard let name = properties.first(where: { window.has($0, at: 1) }) else { return }
        let end = 1 + name.utf8CodeUnitCount
        if window.has(">", at: end) {
            erase(&window, at: end + 1)
        } else if window.has("=\"", at: end) || window.has("='", at: end) {
            erase(&window, at: end + 2)
        }
    }

    /// Erases a point in the form of ISO 6709, such as `+47.3769+008.5417/`, if one is at `offset`.
    static func erasePoint(_ window: inout Window, at offset: Int) {
        var place = offset
        func skip(_ isWanted: (UInt8) -> Bool, most: Int) -> Bool {
            let start = place
            while place - start < most, window.byte(at: place).map(isWanted) == true { place += 1 }
            return place > start
        }
        func skipDegrees() -> Bool {
            let isDigit: (UInt8) -> Bool = { "0123456789".utf8.contains($0) }
            return skip({ "+-".utf8.contains($0) }, most: 1) && skip(isDigit, most: 7)
                && skip({ $0 == UInt8(ascii: ".") }, most: 1) && skip(isDigit, most: 20)
        }
        if skipDegrees(), skipDegrees() { erase(&window, at: offset) }
    }

    private static func erase(_ window: inout Window, at offset: Int) {
        window.fill(length(window, at: offset), at: offset, with: UInt8(ascii: " "))
    }

    private static func length(_ window: Window, at offset: Int) -> Int {
        (0..<bytesMax).prefix { window.byte(at: offset + $0).map(characters.contains) ?? false }
            .count
    }
}
