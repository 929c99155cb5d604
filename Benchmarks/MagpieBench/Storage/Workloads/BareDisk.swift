import Platform

/// The disk without an engine: records of 300 bytes appended to a file that was filled before, each
/// followed by an fdatasync. What a writer that waits for every sync can reach at most.
enum BareDisk {
    /// Name of the column.
    static let name = "disk"
    private static let recordBytes = 300

    /// Appends until the time is up or `countMax` records are written, wrapping at `fileBytes`.
    static func perform(
        file path: String, fileBytes: Int, seconds: Double, countMax: Int = .max
    ) throws -> Measurement {
        let file = try LinuxFileSystem().open(path, .create)
        defer { file.close() }
        // The pieces are as small as the log's, since larger ones make each sync slower.
        let zeros = [UInt8](repeating: 0, count: 16 << 10)
        for offset in stride(from: 0, to: fileBytes, by: zeros.count) {
            try file.write(zeros, at: UInt64(offset))
        }
        try file.sync()
        let record = [UInt8](repeating: 0x5a, count: recordBytes)
        var latencies = Latencies()
        let meter = Meter(path)
        var last = Meter.now()
        let deadline = last &+ UInt64(seconds * 1e9)
        var (count, offset) = (0, 0)
        while count < countMax, last < deadline {
            if offset + recordBytes > fileBytes { offset = 0 }
            try file.write(record, at: UInt64(offset))
            try file.sync()
            offset += recordBytes
            count += 1
            latencies.recordLap(since: &last)
        }
        let reading = meter.reading
        var measurement = Measurement(.bareFdatasync, name, operations: count, reading, latencies)
        measurement.noteWritten(reading, userBytes: count * recordBytes, logBytes: 0)
        measurement.stalls = latencies.stalls
        return measurement
    }
}
