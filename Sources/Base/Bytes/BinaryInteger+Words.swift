extension BinaryInteger {
    /// The number with commas between its thousands, as in "12,345". It must not be negative.
    package var grouped: String {
        let number = UInt64(clamping: self)
        if number < 1_000 { return "\(number)" }
        return (number / 1_000).grouped + "," + "\(number % 1_000 + 1_000)".dropFirst()
    }

    /// A number of bytes in decimal units: "512 B", "12.3 kB" or "1,234.5 MB".
    package var sizeInWords: String {
        let bytes = UInt64(clamping: self)
        if bytes < 1_000 { return "\(bytes) B" }
        let (tenths, unit) =
            bytes < 100_000 ? ((bytes + 50) / 100, "kB") : ((bytes / 50_000 + 1) / 2, "MB")
        return "\((tenths / 10).grouped).\(tenths % 10) \(unit)"
    }
}
