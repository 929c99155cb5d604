import Bytes
package import Platform
import SearchIndex
import SortedTable

/// Looks for a text in the raw files of a data directory, whether the node still uses those bytes
/// or not: every byte of every file, every version of every row in the compressed tables, and the
/// words of the search index.
package struct ErasureSearch {
    /// Shorter texts occur by chance.
    package static let bytesRange = 8...1_024
    /// The checksum between two pages of a volume.
    private static let gap = 8

    /// Files that were read.
    package private(set) var fileCount = 0
    /// Their bytes.
    package private(set) var bytes: UInt64 = 0
    /// Those that hold the text, by their paths in the directory.
    package private(set) var found: [String] = []
    /// Why some could not be searched whole.
    package private(set) var failures: [String] = []
    private let text: [UInt8]
    private let directory: String
    private let files: any FileSystem
    private let isInstalled: (UInt64) -> Bool

    /// Backups are compressed or encrypted. Private keys could be read letter by letter, by asking
    /// for longer and longer texts.
    private static let skipped: Set<String> = [
        "backups", "ballast", "lost+found", "certificates", "keys",
    ]

    /// Searches all but backups and private keys. Blocks.
    ///
    /// - Parameter isInstalled: whether the tree has the table with this id.
    package init(
        for text: String, in directory: String, files: any FileSystem,
        isInstalled: @escaping (UInt64) -> Bool
    ) {
        self.isInstalled = isInstalled
        (self.text, self.directory, self.files) = (Array(text.utf8), directory, files)
        search(folder: "")
    }

    /// A file that is replaced meanwhile may have passed its content on, so this goes on until a
    /// listing shows nothing new, or a few times.
    private mutating func search(folder: String) {
        var seen: Set<String> = folder.isEmpty ? Self.skipped : []
        for _ in 0..<4 {
            let names = (try? files.list(directory + "/" + folder)) ?? []
            for name in names where seen.insert(name).inserted {
                let path = folder + name
                if (try? files.list(directory + "/" + path)) != nil {
                    search(folder: path + "/")
                    continue
                }
                // An unreadable table of a side copy may hold the text, so it is a failure.
                let mayBeUnfinished =
                    folder == "tree/" && TableName.fileID(name).map { !isInstalled($0) } == true
                do {
                    if try holdsText(directory + "/" + path, name) { found.append(path) }
                } catch {
                    if mayBeUnfinished {
                        // Until it is finished, its rows are in the log or in other tables.
                        seen.remove(name)
                    } else if (try? files.exists(directory + "/" + path)) != false {
                        failures.append("\(path): \(error)")
                    }
                }
            }
        }
    }

    private mutating func holdsText(_ path: String, _ name: String) throws -> Bool {
        let file = try files.open(path, .read)
        defer { file.close() }
        let size = try file.size()
        (fileCount, bytes) = (fileCount + 1, bytes + size)
        for offset in stride(from: 0, to: size, by: 1 << 20) {
            let block = try file.read((1 << 20) + text.count + Self.gap, at: offset)
            if block.withUnsafeBytes(holdsText) { return true }
        }
        if let id = TableName.fileID(name) { return try tableHoldsText(file, id) }
        if let id = IndexInspection.segmentID(name) { return try segmentHoldsWords(path, id) }
        return false
    }

    private func holdsText(_ raw: UnsafeRawBufferPointer) -> Bool {
        let units = raw.assumingMemoryBound(to: UInt8.self)
        let (bytes, text) = (units.span, text.span)
        var next = 0
        while let start = ByteScan.first(text[0], in: bytes, from: next) {
            next = start + 1
            let matched = Self.end(ofMatch: text, from: 1, in: bytes, at: start)
            if matched == text.count { return true }
            // If the rest follows a gap behind fewer bytes, it also does so behind all that match.
            if Self.end(ofMatch: text, from: matched, in: bytes, at: start + Self.gap) == text.count
            {
                return true
            }
        }
        return false
    }

    /// The first index from `first` on at which `text`, laid over `bytes` at `start`, differs.
    private static func end(
        ofMatch text: Span<UInt8>, from first: Int, in bytes: Span<UInt8>, at start: Int
    ) -> Int {
        var index = first
        while index < text.count, start + index < bytes.count, bytes[start + index] == text[index] {
            index += 1
        }
        return index
    }

    private func tableHoldsText(_ file: any File, _ id: UInt64) throws -> Bool {
        let cache = BlockCache(budgetBytes: 1 << 20, shardsMax: 1)
        let rows = TableIterator(try TableReader.open(file: file, fileID: id, cache: cache))
        try rows.seekToFirst()
        while rows.isValid {
            if holdsText(rows.key) || holdsText(rows.value) { return true }
            try rows.next()
        }
        return false
    }

    /// Whether one message, erased or not, has all words of the text in this order.
    private func segmentHoldsWords(_ path: String, _ id: UInt64) throws -> Bool {
        let segment = try IndexInspection.openSegment(files: files, path: path, fileID: id)
        var words: [(bytes: [UInt8], position: UInt32)] = []
        var tokenizer = Tokenizer()
        text.withUnsafeBytes { raw in
            tokenizer.tokenize(raw) { word, position, _, _ in words.append((Array(word), position))
            }
        }
        var starts: Set<[UInt32]>?
        for word in words where starts?.isEmpty != true {
            var here = Set<[UInt32]>()
            _ = try segment.postings(of: word.bytes) { posting in
                for position in posting.positions {
                    let start = [posting.number, position &- word.position]
                    if starts?.contains(start) ?? true { here.insert(start) }
                }
                return true
            }
            starts = here
        }
        return starts?.isEmpty == false
    }
}
