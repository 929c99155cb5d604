/// The signs that people type for an apostrophe, whatever Unicode means them for.
enum Apostrophes {
    @inline(__always)
    static func contains(ascii byte: UInt8) -> Bool { byte == 0x27 || byte == 0x60 }

    @inline(__always)
    static func contains(_ scalar: UInt32) -> Bool {
        switch scalar {
        // The two of ASCII, and their other forms.
        case 0x27, 0x60, 0x1FEF, 0xFF07, 0xFF40: true
        // Single quotation marks, primes, and the acute accent and tonos that stand alone.
        case 0x2018, 0x2019, 0x201B, 0x2032...0x2034, 0x2057, 0xB4, 0x384, 0x1FFD: true
        // Letters that look like one: the okina, signs of transliteration, the saltillo.
        case 0x2B9...0x2BF, 0x374, 0xA78B, 0xA78C: true
        // The Armenian apostrophe and the Hebrew geresh.
        case 0x55A, 0x5F3: true
        default: false
        }
    }
}
