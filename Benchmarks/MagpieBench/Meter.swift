import Foundation
import Glibc

/// What a stretch of work cost the process.
struct Meter {
    /// Costs between two readings.
    struct Reading {
        /// Wall seconds.
        var seconds = 0.0
        /// Seconds of processor, user and system, of all threads.
        var cpuSeconds = 0.0
        /// Bytes given to write calls (`wchar` of /proc/self/io). Its neighbour `write_bytes` is
        /// not used: with large folios the kernel counts a whole folio, up to 1 MiB, for each small
        /// write into a file that was filled before, whatever reaches the disk.
        var writtenBytes: UInt64 = 0
        /// Bytes that the device took, from everybody on the machine: page rounding and the file
        /// system's journal are in it, and so is every other process.
        var deviceBytes: UInt64 = 0
    }

    private let start: Reading
    private let device: String

    /// Starts, and forgets the peak of memory so far. `directory` says which device is meant.
    init(_ directory: String) {
        Self.trim()
        Files.setProcessOption("clear_refs", to: "5")
        device = Self.deviceFile(directory)
        start = Self.read(device)
    }

    /// Costs since the start.
    var reading: Reading {
        let end = Self.read(device)
        return Reading(
            seconds: end.seconds - start.seconds, cpuSeconds: end.cpuSeconds - start.cpuSeconds,
            writtenBytes: end.writtenBytes - start.writtenBytes,
            deviceBytes: end.deviceBytes - start.deviceBytes)
    }

    /// Nanoseconds of a clock that never goes back.
    @inline(__always)
    static func now() -> UInt64 {
        var time = timespec()
        clock_gettime(CLOCK_MONOTONIC, &time)
        return UInt64(time.tv_sec) &* 1_000_000_000 &+ UInt64(time.tv_nsec)
    }

    private static func read(_ device: String) -> Reading {
        Reading(
            seconds: Double(now()) / 1e9, cpuSeconds: cpuSeconds(),
            writtenBytes: number("wchar:", in: "/proc/self/io"),
            deviceBytes: deviceCounters(device).bytes)
    }

    /// The kernel's counters of the device that holds a directory.
    static func deviceFile(_ directory: String) -> String {
        var status = stat()
        guard lstat(directory, &status) == 0 else { return "" }
        let (major, minor) = ((status.st_dev >> 8) & 0xfff, status.st_dev & 0xff)
        return "/sys/dev/block/\(major):\(minor)/stat"
    }

    /// Bytes written and flushes done (Documentation/block/stat.txt); 0 where unknown.
    static func deviceCounters(_ file: String) -> (bytes: UInt64, flushes: UInt64) {
        let fields = Files.text(file).split(whereSeparator: \.isWhitespace).map { UInt64($0) ?? 0 }
        return (fields.count > 6 ? fields[6] * 512 : 0, fields.count > 15 ? fields[15] : 0)
    }

    /// Seconds of processor that the process has used, or its children that have ended.
    static func cpuSeconds(of who: __rusage_who = RUSAGE_SELF) -> Double {
        var usage = rusage()
        getrusage(__rusage_who_t(who.rawValue), &usage)
        func seconds(_ time: timeval) -> Double { Double(time.tv_sec) + Double(time.tv_usec) / 1e6 }
        return seconds(usage.ru_utime) + seconds(usage.ru_stime)
    }

    /// The most memory that was resident since the meter started.
    static func peakResidentBytes() -> UInt64 {
        number("VmHWM:", in: "/proc/self/status") * 1024
    }

    /// Gives freed memory back, so that one engine's is not counted as the next one's. Glibc has
    /// the function, its Swift module has not.
    static func trim() {
        guard let symbol = dlsym(nil, "malloc_trim") else { return }
        _ = unsafeBitCast(symbol, to: (@convention(c) (Int) -> Int32).self)(0)
    }

    /// The number behind a name in one of the kernel's files; 0 when it is not there.
    private static func number(_ name: String, in path: String) -> UInt64 {
        let line = Files.lines(path).first { $0.hasPrefix(name) } ?? ""
        return UInt64(line.filter(\.isNumber)) ?? 0
    }

    /// Bytes that the files of a directory take on the disk.
    static func diskBytes(_ directory: String) -> UInt64 {
        files(of: directory).reduce(0) { $0 + $1.bytes }
    }

    /// The files of a directory and of those below, and the bytes that each takes on the disk.
    static func files(of directory: String) -> [(path: String, bytes: UInt64)] {
        guard let stream = opendir(directory) else { return [] }
        defer { closedir(stream) }
        var all: [(path: String, bytes: UInt64)] = []
        while let entry = readdir(stream) {
            let name = withUnsafeBytes(of: entry.pointee.d_name) { raw in
                String(decoding: raw.prefix { $0 != 0 }, as: UTF8.self)
            }
            if name == "." || name == ".." { continue }
            let path = directory + "/" + name
            var status = stat()
            // A file may go meanwhile.
            guard lstat(path, &status) == 0 else { continue }
            switch status.st_mode & S_IFMT {
            case S_IFREG: all.append((path, UInt64(status.st_blocks) * 512))
            case S_IFDIR: all += files(of: path)
            default: continue
            }
        }
        return all
    }

    /// Bytes of the files that hold rows: logs are kept for reuse and say little about space.
    static func tableBytes(_ directory: String) -> UInt64 {
        tables(in: directory).reduce(0) { $0 + $1.bytes }
    }

    /// The files of tables, by the endings that the engines give them.
    static func tables(in directory: String) -> [(path: String, bytes: UInt64)] {
        files(of: directory).filter { isTable($0.path) }
    }

    /// Whether a file is a table of one of the engines.
    static func isTable(_ path: String) -> Bool { path.hasSuffix(".sst") || path.hasSuffix(".ldb") }

    /// The kind of file system that holds a directory.
    static func fileSystem(_ directory: String) -> String {
        var found: (point: Substring, words: String)?
        for line in Files.lines("/proc/self/mounts") {
            let fields = line.split(separator: " ")
            guard fields.count > 2 else { continue }
            let point = fields[1] == "/" ? "" : fields[1]
            // The deepest mount that holds the directory; of several in one place the last.
            guard (directory + "/").hasPrefix(point + "/"),
                point.count >= found?.point.count ?? 0
            else { continue }
            found = (point, "\(fields[2]) on \(fields[0])")
        }
        return found?.words ?? "unknown file system"
    }

    static var kernel: String { Files.lines("/proc/sys/kernel/osrelease").joined() }

    /// The processor's name and how many there are.
    static var processor: String {
        let line = Files.lines("/proc/cpuinfo").first { $0.hasPrefix("model name") }
        let name = line?.split(separator: ":").last?.trimmingCharacters(in: .whitespaces)
        let cores = ProcessInfo.processInfo.activeProcessorCount
        return "\(name ?? "unknown processor"), \(cores) cores"
    }
}
