import Platform
import Synchronization

/// A segment file that waits for its life: named, of full size, free of an earlier life's start,
/// and durable as such.
struct PreparedSegment: Sendable {
    let id: UInt64
    let file: any File
}

/// Makes the next segment ahead of time and takes released ones back, on a background lane, so
/// that appends never wait for a file to be made.
///
/// A sync is quickest in blocks that were written before, so new segments are filled with zeros.
/// That pays only in a log that is busy with small writes. A start, a quiet log and a bulk load,
/// whose few syncs take long anyway, merely reserve the room.
final class SegmentPool: Sendable {
    /// A file kept for reuse.
    private struct Spare {
        enum Content {
            /// Nothing: it was wiped as a whole.
            case zeros
            /// Records that nobody minds.
            case old
            /// Perhaps something that was erased since.
            case erased
        }

        var name: String
        var content: Content
    }

    private struct State {
        var ready: PreparedSegment?
        var isPreparing = false
        /// A segment has been used up since the start.
        var isBusy: Bool = false
        var fillsSegments = false
        var spares: [Spare] = []
        var failure: DiskError?
    }

    /// Linux caches a file in units as large as the writes that filled it, and each small append
    /// and sync then works through a whole unit.
    static let fillBytes: Int = 16 << 10
    /// The log's syncs wait behind unsynced zeros, so there are never more than these.
    private static let unsyncedBytesMax = 256 << 10
    /// Wiped of a reused file in any case: the block where its new header goes.
    private static let firstBlockBytes = 4096
    /// A disk with room for fewer segments counts as nearly full.
    private static let freeSegmentsMin: UInt64 = 128

    let fileSystem: any FileSystem
    private let directory: String
    private let segmentBytes: Int
    private let recycledMax: Int
    private let lane: (any Lane)?
    /// True when files are made in the background. Comparing `lane` with nil would copy it through
    /// the runtime, which takes microseconds when a sync has just left the caches cold.
    let isBackground: Bool
    private let state = Mutex(State())

    init(
        fileSystem: any FileSystem, directory: String, options: SegmentLogOptions,
        lane: (any Lane)?
    ) {
        self.fileSystem = fileSystem
        self.directory = directory
        segmentBytes = options.segmentBytes
        recycledMax = options.recycledMax
        self.lane = lane
        isBackground = lane != nil
    }

    /// True when a segment is ready or being made.
    var hasNext: Bool { state.withLock { $0.ready != nil || $0.isPreparing } }

    /// Bytes of files that are no part of the log: kept for reuse, and made ahead.
    var idleBytes: (spare: UInt64, ready: UInt64) {
        state.withLock { state in
            let size = UInt64(segmentBytes)
            return (UInt64(state.spares.count) * size, state.ready == nil ? 0 : size)
        }
    }

    /// The last error of the background, for reports; it stops nothing by itself.
    var failure: DiskError? { state.withLock { $0.failure } }

    /// The segment that is ready, if its id is above `id`.
    func take(above id: UInt64) -> PreparedSegment? {
        state.withLock { state in
            guard let ready = state.ready.take() else { return nil }
            if ready.id > id { return ready }
            // What it holds of an earlier life, nobody looked after since.
            state.spares.append(Spare(name: SegmentName.name(ready.id), content: .erased))
            return nil
        }
    }

    /// Forgets the ready segment if its file was deleted, since nobody would find its records.
    func forgetDeleted() {
        guard let ready = state.withLock({ $0.ready }),
            (try? fileSystem.exists(ready.file.path)) == false
        else { return }
        state.withLock { $0.ready = nil }
    }

    /// Notes that the log has used a segment up, and whether filling the next ones pays.
    func noteFullSegment(bySmallWrites: Bool) {
        state.withLock { ($0.isBusy, $0.fillsSegments) = (true, bySmallWrites) }
    }

    /// True while new segments get zeros.
    var fillsSegments: Bool { state.withLock { $0.fillsSegments } }

    /// Has segments filled again after a bulk load. False if there has been none.
    func resumeFilling() -> Bool {
        state.withLock { state in
            guard state.isBusy, !state.fillsSegments else { return false }
            state.fillsSegments = true
            if let ready = state.ready.take() {
                // It may never have been written, so it is reused last, and wiped then.
                ready.file.close()
                state.spares.insert(
                    Spare(name: SegmentName.name(ready.id), content: .erased), at: 0)
            }
            return true
        }
    }

    /// Starts to make the segment `id` in the background.
    func prepareAhead(id: UInt64) {
        guard let lane else { return }
        state.withLock { $0.isPreparing = true }
        lane.submit { [self] in
            let isFilled = state.withLock { $0.fillsSegments }
            let result = Result { () throws(DiskError) in try prepare(id: id, isFilled: isFilled) }
            state.withLock { state in
                state.isPreparing = false
                switch result {
                case .success(let segment): state.ready = segment
                case .failure(let error): state.failure = error
                }
            }
        }
    }

    /// Takes back files that are no part of the log: keeps some for reuse, removes the others.
    ///
    /// - Parameter mustWipe: something in them was erased: it is gone from those that are kept
    ///   although nobody may need them for long.
    func retire(_ names: [String], mustWipe: Bool) {
        if names.isEmpty { return }
        inBackground { [self] in
            for name in names {
                if mustWipe, removeIfQuiet(name) { continue }
                if state.withLock({ $0.spares.count >= recycledMax }) {
                    // A file that stays is taken back by the next recovery.
                    try? fileSystem.unlink("\(directory)/\(name)")
                } else if !removeIfShort(name) {
                    keep(Spare(name: name, content: mustWipe ? .erased : .old))
                }
            }
        }
    }

    /// Durably removes an erased segment of a quiet log, since wiping is as much work as filling.
    /// On a nearly full disk the log keeps its files, because it might not get the room back.
    private func removeIfQuiet(_ name: String) -> Bool {
        guard !state.withLock({ $0.isBusy }),
            let free = try? fileSystem.freeBytes(directory),
            free / UInt64(segmentBytes) >= Self.freeSegmentsMin,
            (try? fileSystem.unlink("\(directory)/\(name)")) != nil
        else { return false }
        do { try fileSystem.syncDirectory(directory) } catch {
            state.withLock { $0.failure = error }
        }
        return true
    }

    /// Removes a segment that a start has cut short, since reusing it would save no zeros.
    private func removeIfShort(_ name: String) -> Bool {
        let path = "\(directory)/\(name)"
        guard let file = try? fileSystem.open(path, .read) else { return false }
        defer { file.close() }
        guard let size = try? file.size(), size < segmentBytes else { return false }
        return (try? fileSystem.unlink(path)) != nil
    }

    /// Removes the ready segment and the spares, and then those that are still being made.
    func removeIdleFiles() {
        unlinkIdleFiles()
        lane?.submit { [self] in unlinkIdleFiles() }
    }

    private func unlinkIdleFiles() {
        let (ready, spares) = state.withLock { ($0.ready.take(), exchange(&$0.spares, with: [])) }
        ready?.file.close()
        for name in spares.map(\.name) + (ready.map { [SegmentName.name($0.id)] } ?? []) {
            try? fileSystem.unlink("\(directory)/\(name)")
        }
    }

    /// Wipes the files that are kept for reuse: something was erased that they may hold.
    func wipeSpares() {
        let isDue = state.withLock { state in
            for place in state.spares.indices where state.spares[place].content == .old {
                state.spares[place].content = .erased
            }
            return state.spares.contains { $0.content == .erased }
        }
        if !isDue { return }
        inBackground { [self] in
            let due = state.withLock { state in
                let due = state.spares.filter { $0.content == .erased }
                state.spares.removeAll { $0.content == .erased }
                return due
            }
            for spare in due { keep(spare) }
        }
    }

    /// Adds a file to those kept for reuse, wiped if need be. When that fails it is tried again
    /// with the next erasure, and at the latest when the file is used.
    private func keep(_ spare: Spare) {
        var kept = spare
        if spare.content == .erased {
            do throws(DiskError) {
                let file = try fileSystem.open("\(directory)/\(spare.name)", .readWrite)
                defer { file.close() }
                try wipe(file, size: segmentBytes)
                kept.content = .zeros
            } catch {
                state.withLock { $0.failure = error }
            }
        }
        state.withLock { $0.spares.append(kept) }
    }

    private func inBackground(_ job: @escaping @Sendable () -> Void) {
        if let lane { lane.submit(job) } else { job() }
    }

    /// Makes the segment `id` now, of a spare file when there is one.
    func prepare(id: UInt64, isFilled: Bool = false) throws(DiskError) -> PreparedSegment {
        let path = "\(directory)/\(SegmentName.name(id))"
        let spare = state.withLock { $0.spares.popLast() }
        if let spare {
            do throws(DiskError) {
                return try reuse(spare, id: id)
            } catch  where error.reason == .notFound {
                // Gone in between; a new one does as well.
            } catch {
                // It stays ours, under either name: when room is short it is needed most.
                var kept = spare
                if (try? fileSystem.exists(path)) == true { kept.name = SegmentName.name(id) }
                state.withLock { $0.spares.insert(kept, at: 0) }
                throw error
            }
        }
        // Asked again with each append: a full disk is not to be filled and freed each time.
        if try fileSystem.freeBytes(directory) < UInt64(segmentBytes) {
            throw DiskError(.noSpace, "statfs", path)
        }
        let file = try fileSystem.open(path, .create)
        do throws(DiskError) {
            try file.preallocate(UInt64(segmentBytes))
            if isFilled { try fill(file, 0..<segmentBytes) }
            try file.sync()
            try fileSystem.syncDirectory(directory)
        } catch {
            try? fileSystem.unlink(path)
            throw error
        }
        return PreparedSegment(id: id, file: file)
    }

    private func reuse(_ spare: Spare, id: UInt64) throws(DiskError) -> PreparedSegment {
        let path = "\(directory)/\(SegmentName.name(id))"
        let old = "\(directory)/\(spare.name)"
        let file = try fileSystem.open(old, .readWrite)
        let isWhole = spare.content == .erased
        try wipe(file, size: isWhole ? segmentBytes : min(Self.firstBlockBytes, segmentBytes))
        file.close()
        try fileSystem.rename(old, to: path)
        try fileSystem.syncDirectory(directory)
        return PreparedSegment(id: id, file: try fileSystem.open(path, .readWrite))
    }

    /// Zeroes the first `size` bytes of a file and gives it a segment's length.
    private func wipe(_ file: any File, size: Int) throws(DiskError) {
        let length = Int(clamping: try file.size())
        if length > segmentBytes { try file.truncate(UInt64(segmentBytes)) }
        try fill(file, 0..<size)
        if max(length, size) < segmentBytes {
            try fill(file, max(length, size)..<segmentBytes)
        }
        try file.sync()
    }

    private func fill(_ file: any File, _ range: Range<Int>) throws(DiskError) {
        let zeros = [UInt8](repeating: 0, count: min(Self.fillBytes, range.count))
        var offset = range.lowerBound
        while offset < range.upperBound {
            let count = min(zeros.count, range.upperBound - offset)
            try file.write(
                count == zeros.count ? zeros : Array(zeros[..<count]), at: UInt64(offset))
            offset += count
            let isSyncDue = (offset - range.lowerBound) % Self.unsyncedBytesMax == 0
            if isSyncDue, offset < range.upperBound { try file.sync() }
        }
    }
}
