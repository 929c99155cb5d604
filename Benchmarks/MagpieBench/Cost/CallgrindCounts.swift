/// The sums of one of callgrind's profiles, over all threads.
struct CallgrindCounts: Equatable, Sendable {
    var instructions = 0
    /// The calls that enter the allocator to get memory. Its calls to itself do not count.
    var allocations = 0
}

extension CallgrindCounts {
    private static let allocators: Set<Substring> = [
        "malloc", "calloc", "realloc", "reallocarray", "posix_memalign", "aligned_alloc",
        "memalign", "malloc_aligned", "zalloc", "new",
    ]

    /// Reads a profile that was written with `--compress-strings=no`.
    init(profile: String) throws(EngineError) {
        var (caller, callee): (Substring, Substring) = ("", "")
        var total: Int?
        self.init()
        for bytes in profile.utf8.split(separator: UInt8(ascii: "\n")) {
            func value(_ key: String) -> Substring? {
                bytes.starts(with: key.utf8) ? Substring(bytes.dropFirst(key.utf8.count)) : nil
            }
            if let name = value("fn=") {
                caller = name
            } else if let name = value("cfn=") {
                callee = name
            } else if let calls = value("calls="), Self.allocates(callee), !Self.allocates(caller) {
                allocations += try Self.firstNumber(of: calls)
            } else if let costs = value("totals:") {
                total = try Self.firstNumber(of: costs)
            }
        }
        // The totals are the last line.
        guard let total else { throw EngineError("callgrind's profile is incomplete") }
        instructions = total
    }

    /// Knows the names of glibc, mimalloc and C++. Callgrind may append `'2` for a recursion, and
    /// `@` with the symbol's version.
    private static func allocates(_ function: Substring) -> Bool {
        let name = function.prefix { $0 != "'" && $0 != "@" }
        return name.hasPrefix("operator new")
            || allocators.contains(name.hasPrefix("mi_") ? name.dropFirst(3) : name)
    }

    private static func firstNumber(of text: Substring) throws(EngineError) -> Int {
        guard let number = text.split(separator: " ").first.flatMap({ Int($0) }) else {
            throw EngineError("callgrind's profile has \"\(text)\" in place of a number")
        }
        return number
    }
}
