import Bytes
package import ChatModel
package import Platform
import Synchronization

/// One client's request for a file, as a relay can put it to its node. Answers come on any thread.
package protocol FileOrigin: Sendable {
    /// Asks whether this client may have the file now. The answer is its size.
    func authorize(answer: @escaping Answer<UInt64>)
    /// Fetches bytes of the file by this client's right.
    func fetch(_ range: Range<UInt64>, answer: @escaping Answer<[UInt8]>)
}

/// A relay's copies of files. It saves bytes and never a decision: the node authorises each
/// download. Clients that want the same piece at once share one fetch.
// Its state is confined to its lane, which may block on the disk.
package final class FileCache: @unchecked Sendable {
    /// A file that one client may read. It is the only way to the cached bytes.
    package struct Download: Sendable {
        fileprivate let cache: FileCache
        fileprivate let blob: BlobID
        fileprivate let origin: any FileOrigin
        /// The bytes of the whole file.
        package let size: UInt64

        /// Reads from `offset`, which lies in the file, to the end of its page.
        package func read(at offset: UInt64, answer: @escaping Answer<[UInt8]>) {
            precondition(offset < size, "a read begins within its file")
            cache.lane.submit { cache.serve(Read(download: self, offset: offset, answer: answer)) }
        }
    }

    /// What the cache holds, and what it has done since the start.
    package struct Figures: Sendable {
        /// The bytes on its disk.
        package var heldBytes = 0
        /// The bytes that it has fetched from the node.
        package var fetchedBytes = 0
        /// The bytes that it has read from its disk instead.
        package var hitBytes = 0
    }

    private struct Read {
        let download: Download
        let offset: UInt64
        let answer: Answer<[UInt8]>

        var key: PieceRing.Key {
            .init(blob: download.blob, start: offset - offset % FileCache.pieceBytes)
        }
        var range: Range<UInt64> {
            let page = UInt64(PieceRing.pageBytes)
            return offset..<(offset + min(page - offset % page, download.size - offset))
        }
    }

    private static let pieceBytes: UInt64 = 1 << 20
    private static let fetchesMax = 32
    private static let sweepMs: Milliseconds = 60_000
    /// An erased file leaves the disk at most so long after its last download.
    private static let lifeMs: Milliseconds = 30 * 60_000

    private let lane: any Lane
    private let clock: any Clock
    private let notice: @Sendable (String) -> Void
    private let counted = Mutex(Figures())
    private var ring: PieceRing
    private var fetches: [PieceRing.Key: [Read]] = [:]
    /// A write has failed since the last sweep.
    private var isTroubled = false
    #if PlantedBugs
        private var sizes: [BlobID: UInt64] = [:]
    #endif

    /// Makes the cache's file at `path`, and takes its name away. Blocks on the disk.
    package init(
        at path: String, megabytes: Int, files: any FileSystem, lane: any Lane, clock: any Clock,
        notice: @escaping @Sendable (String) -> Void
    ) throws(DiskError) {
        precondition(megabytes > 0, "a cache has room for a piece")
        try files.makeDirectory(FilePath.parent(of: path))
        ring = PieceRing(try files.open(path, .create), capacity: UInt64(megabytes) << 20)
        try files.unlink(path)
        self.lane = lane
        self.clock = clock
        self.notice = notice
        sweepLater()
    }

    /// Any thread may ask.
    package var figures: Figures { counted.withLock { $0 } }

    /// Asks the node whether a client may download a file.
    package func open(_ blob: BlobID, at origin: any FileOrigin, answer: @escaping Answer<Download>)
    {
        let opened: Answer<UInt64> = { result in
            answer(result.map { Download(cache: self, blob: blob, origin: origin, size: $0) })
        }
        #if PlantedBugs
            if PlantedBug.cacheSkipsCheck.isOn, let size = sizes[blob] {
                return opened(.success(size))
            }
        #endif
        origin.authorize(answer: opened)
    }

    private var nowMs: Milliseconds { clock.monotonicNanoseconds() / 1_000_000 }

    private func serve(_ read: Read) {
        let key = read.key
        let (number, skipped) = Int(read.offset - key.start).quotientAndRemainder(
            dividingBy: PieceRing.pageBytes)
        if let page = ring.page(number, of: key, nowMs: nowMs), skipped < page.count {
            counted.withLock { $0.hitBytes += page.count - skipped }
            return read.answer(.success(skipped == 0 ? page : Array(page[skipped...])))
        }
        guard fetches[key] == nil else { return fetches[key, default: []].append(read) }
        guard fetches.count < Self.fetchesMax, !isTroubled else {
            return fetch(read.range, for: read, answer: read.answer)
        }
        fetches[key] = [read]
        let count = min(Self.pieceBytes, read.download.size - key.start)
        fetch(key.start..<(key.start + count), for: read) { [self] result in
            lane.submit { self.take(result, as: key) }
        }
    }

    private func fetch(_ range: Range<UInt64>, for read: Read, answer: @escaping Answer<[UInt8]>) {
        read.download.origin.fetch(range) { [self] result in
            guard case .success(let bytes) = result else { return answer(result) }
            counted.withLock { $0.fetchedBytes += bytes.count }
            answer(
                bytes.count == range.count
                    ? result : .failure(ServiceError(.unavailable, "the file ended early")))
        }
    }

    private func take(_ result: Result<[UInt8], ServiceError>, as key: PieceRing.Key) {
        let waiting = fetches.removeValue(forKey: key) ?? []
        guard case .success(let content) = result else {
            // The others have rights of their own.
            for read in waiting.dropFirst() { fetch(read.range, for: read, answer: read.answer) }
            waiting.first?.answer(result)
            return
        }
        #if PlantedBugs
            if PlantedBug.cacheSkipsCheck.isOn { sizes[key.blob] = waiting.first?.download.size }
        #endif
        do {
            try ring.add(content, as: key, nowMs: nowMs)
        } catch {
            if !isTroubled {
                notice("the cache takes no more for a minute: \(error); lower --cache-size")
            }
            isTroubled = true
        }
        counted.withLock { $0.heldBytes = ring.bytes }
        for read in waiting {
            read.answer(
                .success(
                    Array(content.dropFirst(Int(read.offset - key.start)).prefix(read.range.count)))
            )
        }
    }

    private func sweepLater() {
        lane.submit(after: .milliseconds(Self.sweepMs)) { [weak self] in
            guard let self else { return }
            let ageMs = Self.lifeMs - Self.sweepMs
            if nowMs >= ageMs { ring.dropUnread(sinceMs: nowMs - ageMs) }
            counted.withLock { $0.heldBytes = ring.bytes }
            isTroubled = false
            sweepLater()
        }
    }
}
