import Foundation

/// Whole files and scratch directories.
enum Files {
    /// This program.
    static let program = URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath()
    static let programDirectory = program.deletingLastPathComponent().path

    /// A place in the checkout: below the current directory, a folder above the program, or one
    /// above the source that it was built from.
    static func inCheckout(_ name: String) -> String {
        if FileManager.default.fileExists(atPath: name) { return name }
        for var place in [program, URL(fileURLWithPath: #filePath)] {
            while place.path != "/" {
                place.deleteLastPathComponent()
                let path = place.appendingPathComponent(name).path
                if FileManager.default.fileExists(atPath: path) { return path }
            }
        }
        return name
    }

    /// A log or one of the kernel's files; empty if it cannot be read.
    static func text(_ path: String) -> String {
        String(decoding: FileManager.default.contents(atPath: path) ?? Data(), as: UTF8.self)
    }

    /// The lines of ``text(_:)`` that are not empty.
    static func lines(_ path: String) -> [Substring] { text(path).split(separator: "\n") }

    static func read(_ path: String) throws(UsageError) -> Data {
        guard let data = FileManager.default.contents(atPath: path) else {
            throw UsageError("cannot read \(path)")
        }
        return data
    }

    static func write(_ text: String, to path: String) throws(UsageError) {
        guard FileManager.default.createFile(atPath: path, contents: Data(text.utf8)) else {
            throw UsageError("cannot write \(path)")
        }
    }

    /// Whether there is an executable file, and no directory.
    static func isProgram(_ path: String) -> Bool {
        FileManager.default.isExecutableFile(atPath: path)
            && !FileManager.default.fileExists(atPath: path + "/.")
    }

    /// Writes a setting of this process in /proc/self, if the kernel allows it.
    static func setProcessOption(_ name: String, to value: String) {
        guard let file = fopen("/proc/self/" + name, "w") else { return }
        fputs(value, file)
        fclose(file)
    }

    /// Creates a directory and those above it, and returns its path.
    static func makeDirectory(_ path: String) throws -> String {
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        return path
    }

    /// Creates this process's directory for servers' data, in `given`, in TMPDIR or beside the
    /// program. Not in /tmp by itself: that is often no disk.
    static func makeScratchDirectory(in given: String?) throws -> String {
        let temporary = ProcessInfo.processInfo.environment["TMPDIR"].flatMap {
            $0.isEmpty ? nil : $0
        }
        let place = URL(fileURLWithPath: given ?? temporary ?? programDirectory).path
        guard let path = try? makeDirectory("\(place)/magpie-bench-\(getpid())") else {
            throw EngineError("cannot create a directory in \(place); choose one with --directory")
        }
        return path
    }

    /// Removes a file or directory if it exists.
    static func remove(_ path: String) { try? FileManager.default.removeItem(atPath: path) }
}
