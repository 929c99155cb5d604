package import Platform
import Synchronization

/// Sizes of a blob store.
package struct BlobStoreOptions: Sendable {
    /// A volume that has reached this size takes no more blobs. So much is written again to get
    /// rid of one of them.
    package var volumeBytes: UInt64
    /// Blobs longer than this are streamed to a volume of their own; shorter ones wait in memory
    /// until they are finished and share volumes. So it bounds the memory of an upload.
    package var sharedBytesMax: Int
    /// The longest blob.
    package var blobBytesMax: UInt64
    /// Volumes kept open.
    package var openFilesMax: Int

    package init(
        volumeBytes: UInt64 = 64 << 20, sharedBytesMax: Int = 1 << 20,
        blobBytesMax: UInt64 = 4 << 30, openFilesMax: Int = 64
    ) {
        precondition(volumeBytes >= 4096 && sharedBytesMax > 0, "sizes of a blob store")
        precondition(openFilesMax > 0, "a store keeps a file open")
        precondition(blobBytesMax <= BlobFormat.lengthMax, "the format bounds a blob")
        self.volumeBytes = volumeBytes
        self.sharedBytesMax = sharedBytesMax
        self.blobBytesMax = blobBytesMax
        self.openFilesMax = openFilesMax
    }
}

/// Blobs under names of 32 bytes, in append-only volumes.
///
/// An upload is begun, fed and finished: ``begin()``, ``BlobWriter``. What was finished is durable.
/// A name is kept once. A read gives exactly the bytes that were written, or an error.
/// All methods may be called from any thread that may block on the disk.
///
/// Short blobs share syncs. Each is appended to the shared volume and stays invisible until a sync
/// covers it; the first thread to take `syncing` syncs for all that are written. Locks are taken
/// in the order `syncing`, `appending`, `state`.
package final class BlobStore: Sendable {
    struct Volume {
        let id: UInt64
        let salt: UInt64
        let file: any File
        var end: UInt64
        var durableEnd: UInt64
        /// Where the last record that is not a mark ends.
        var blobEnd: UInt64
        var markedEnd: UInt64
        /// It takes no more blobs.
        var isSealed = false
    }

    /// A blob for the shared volume.
    struct ShortBlob {
        let hash: BlobHash
        let bytes: [UInt8]
        /// Where the blob stands, if compaction moves it.
        var replaced: BlobLocation?
    }

    /// A record that is written and not synced.
    struct Unsynced {
        let hash: BlobHash
        let location: BlobLocation
        /// Where the blob stands that compaction moves here.
        let replaced: BlobLocation?
    }

    struct State {
        var index = BlobIndex()
        /// In the order of their offsets.
        var unsynced: [Unsynced] = []
        /// The volume that takes short blobs.
        var shared: Volume?
        /// The volume that is being compacted, and how many of its blobs are dealt with.
        var compacted: (volume: UInt64, passed: Int) = (0, 0)
        /// Shared volumes without an index, oldest first.
        var unindexed: [UInt64] = []
        /// Volumes whose blobs are known from their index, and whose headers nobody has read.
        var unscanned: Set<UInt64> = []
        /// Bytes in the files of unfinished uploads.
        var uploadBytes: UInt64 = 0
        var nextID: UInt64 = 1
        var isDead = false

        /// Where a blob stands that is sound, or that waits for its first sync.
        func written(_ hash: BlobHash) -> BlobLocation? {
            index.sound(hash) ?? unsynced.first { $0.hash == hash && $0.replaced == nil }?.location
        }
    }

    let fileSystem: any FileSystem
    /// Where the volumes are.
    package let directory: String
    let options: BlobStoreOptions
    let files: VolumeFiles
    /// Nil in a store that is only read.
    private let random: (any RandomSource)?
    let state: Mutex<State>
    /// Held while something is synced: so no sync can hide the failure of another.
    private let syncing = Mutex(())
    /// Held while the shared volume grows or is sealed. Readers need only `state`, so they never
    /// wait for a write.
    private let appending: Mutex<RecordBatch> = Mutex(RecordBatch())
    /// What the start could not read, below what was durable.
    package let corruption: [Corruption]
    /// The volumes that ended in an incomplete write at the start, as after a crash.
    package let torn: [String]

    init(_ survey: BlobSurvey, options: BlobStoreOptions, random: (any RandomSource)?) {
        self.options = options
        self.random = random
        fileSystem = survey.fileSystem
        directory = survey.directory
        files = survey.files
        state = Mutex(survey.state)
        corruption = survey.corruption
        torn = survey.torn
    }

    // MARK: Looking

    /// True when the blob is here, durable, and not known to be corrupt.
    package func contains(_ hash: BlobHash) -> Bool { location(hash) != nil }

    /// Bytes of the blob; nil when it is not here.
    package func size(_ hash: BlobHash) -> UInt64? { location(hash)?.length }

    /// How many blobs are here, corrupt ones included.
    package var count: Int { state.withLock { $0.index.locations.count } }

    /// Their bytes.
    package var bytes: UInt64 { state.withLock { $0.index.bytes } }

    /// Bytes of removed blobs that compaction has not freed yet.
    package var garbageBytes: UInt64 { state.withLock { $0.index.garbageBytes } }

    /// Nearly what the store takes on the disk.
    package var diskBytes: UInt64 {
        state.withLock { $0.index.bytes + $0.index.garbageBytes + $0.uploadBytes }
    }

    /// Where the blob stands; nil when it is not here.
    package func location(_ hash: BlobHash) -> BlobLocation? {
        state.withLock { $0.index.sound(hash) }
    }

    /// All blobs that are here, corrupt ones included, sorted by hash.
    package var hashes: [BlobHash] { hashes { _ in true } }

    /// The first of them that are wanted. It needs memory only for those.
    package func hashes(limit: Int = .max, where isWanted: (BlobHash) -> Bool) -> [BlobHash] {
        var found: [BlobHash] = []
        var bound: BlobHash?
        visitHashes { hash in
            guard bound.map({ hash < $0 }) ?? true, isWanted(hash) else { return }
            found.append(hash)
            guard found.count / 2 >= limit else { return }
            found = Array(Set(found).sorted().prefix(limit))
            if found.count == limit { bound = found.last }
        }
        return Array(Set(found).sorted().prefix(limit))
    }

    /// Visits the blobs volume by volume, without holding a lock meanwhile. A blob that is written
    /// or moved during the visit may come twice, or not at all.
    package func visitHashes(_ body: (BlobHash) throws -> Void) rethrows {
        for id in state.withLock({ Array($0.index.volumes.keys) }).sorted() {
            let hashes = state.withLock { state in
                state.index.volumes[id]?.hashes.filter { state.index.locations[$0]?.volume == id }
            }
            // A blob that was mended stands in its volume twice.
            var seen: Set<BlobHash> = []
            for hash in hashes ?? [] where seen.insert(hash).inserted { try body(hash) }
        }
    }

    // MARK: Writing

    /// Starts an upload.
    package func begin() throws(BlobError) -> BlobWriter {
        if state.withLock({ $0.isDead }) { throw .dead }
        return BlobWriter(store: self)
    }

    /// Writes down how far the shared volume is durable, unless that is on record: corruption is
    /// then told from a torn tail. For the owner to call when uploads pause.
    package func mark() throws(BlobError) {
        appending.withLock { $0.freeMemory() }
        try inSync { () throws(BlobError) in try syncAndMark() }
    }

    /// Whether a blob of this length goes to the shared volume, and so shares its sync.
    package func isShort(_ length: UInt64) -> Bool { length <= options.sharedBytesMax }

    /// Ends uploads, and writes the short ones to the shared volume at once, without waiting for a
    /// sync. The next ``BlobWriter/finish(as:)`` of any short blob then syncs for all that are
    /// staged. A staged blob may come into the store even if it is abandoned. If the write fails,
    /// none of them is staged.
    package func stage(_ uploads: [(writer: BlobWriter, hash: BlobHash)]) throws(BlobError) {
        let short = uploads.compactMap { writer, hash in
            writer.takeShortBlob().map { (writer: writer, blob: ShortBlob(hash: hash, bytes: $0)) }
        }
        if short.isEmpty { return }
        let locations = try write(short.map(\.blob))
        for (upload, location) in zip(short, locations) { upload.writer.note(stagedAt: location) }
    }

    /// Has the disk begin to write the staged blobs, so that it works while the caller does. This
    /// promises nothing.
    package func startWriteback() {
        guard let volume = state.withLock({ $0.shared }), volume.durableEnd < volume.end else {
            return
        }
        volume.file.startWriteback(Int(volume.end - volume.durableEnd), at: volume.durableEnd)
    }

    /// Returns once a short blob that was written to `location` is durable.
    func sync(_ hash: BlobHash, at location: BlobLocation) throws(BlobError) {
        // The later blobs of a batch are durable already, and must not wait for the next sync.
        if self.location(hash) == location { return }
        try inSync { () throws(BlobError) in
            if self.location(hash) != location { try syncShared() }
        }
    }

    /// Appends blobs to the shared volume, except those that are here already and do not move.
    func write(_ blobs: [ShortBlob]) throws(BlobError) -> [BlobLocation] {
        while true {
            let locations = try appending.withLock { (batch) throws(BlobError) -> [BlobLocation]? in
                let (known, volume) = try state.withLock { (state) throws(BlobError) in
                    if state.isDead { throw .dead }
                    let known = blobs.map { $0.replaced == nil ? state.written($0.hash) : nil }
                    return (known, state.shared)
                }
                let new = zip(blobs, known).compactMap { blob, known in known == nil ? blob : nil }
                var appended: ArraySlice<BlobLocation> = []
                if !new.isEmpty {
                    guard let volume, hasRoom(volume) else { return nil }
                    appended = try append(new, to: volume, through: &batch)[...]
                }
                return known.map { $0 ?? appended.removeFirst() }
            }
            if let locations { return locations }
            try seal { !hasRoom($0) }
            try makeSharedVolume()
        }
    }

    private func hasRoom(_ volume: Volume) -> Bool {
        !volume.isSealed && volume.end < options.volumeBytes
    }

    /// Writes records at the end of the shared volume. `appending` is held.
    private func append(
        _ blobs: [ShortBlob], to volume: Volume, through batch: inout RecordBatch
    ) throws(BlobError) -> [BlobLocation] {
        let locations = batch.fill(with: blobs, for: volume)
        do throws(DiskError) {
            try batch.write(to: volume.file)
        } catch {
            // Appending to a bad sector would fail every time.
            if error.reason == .inputOutput { state.withLock { $0.shared?.isSealed = true } }
            // A part may stand behind the end; it must go before anything else is written there.
            if (try? volume.file.truncate(volume.end)) == nil {
                state.withLock { $0.isDead = true }
            }
            throw .disk(error)
        }
        state.withLock { state in
            state.shared?.end = batch.end
            state.shared?.blobEnd = batch.end
            state.shared?.markedEnd = volume.durableEnd
            state.unsynced += zip(blobs, locations).map {
                Unsynced(hash: $0.hash, location: $1, replaced: $0.replaced)
            }
        }
        return locations
    }

    /// Makes the shared volume durable and stops writing to it, if it `isDone`.
    func seal(if isDone: (Volume) -> Bool) throws(BlobError) {
        try inSync { () throws(BlobError) in
            let isSealed = appending.withLock { _ in
                state.withLock { state in
                    if let volume = state.shared, isDone(volume) { state.shared?.isSealed = true }
                    return state.shared?.isSealed == true
                }
            }
            guard isSealed else { return }
            do throws(BlobError) {
                try syncAndMark()
            } catch .disk(let error) where error.isWaitedOut {
                // It is durable without its mark, and a full disk must not keep it from going.
            }
            state.withLock { $0.shared = nil }
        }
    }

    private func makeSharedVolume() throws(BlobError) {
        try inSync { () throws(BlobError) in
            if state.withLock({ $0.shared != nil }) { return }
            let id = takeID()
            let (file, salt) = try makeVolume(id, .shared, at: files.path(id))
            do throws(DiskError) {
                try file.sync()
                try fileSystem.syncDirectory(directory)
            } catch {
                if error.isWaitedOut {
                    // Nothing is in it yet.
                    try? fileSystem.unlink(files.path(id))
                } else {
                    state.withLock { $0.isDead = true }
                }
                throw .disk(error)
            }
            let start = BlobFormat.firstRecord
            state.withLock { state in
                state.index.add(volume: id, salt: salt)
                state.unindexed.append(id)
                state.shared = Volume(
                    id: id, salt: salt, file: file, end: start, durableEnd: start, blobEnd: start,
                    markedEnd: start)
            }
        }
    }

    private func syncAndMark() throws(BlobError) {
        try syncShared()
        try writeMark()
        try syncShared()
    }

    /// `syncing` is held.
    private func writeMark() throws(BlobError) {
        try appending.withLock { (_) throws(BlobError) in
            guard var volume = state.withLock({ $0.shared }),
                volume.markedEnd < volume.blobEnd, volume.durableEnd >= volume.blobEnd
            else { return }
            let record = BlobRecordHeader(
                kind: .mark, length: 0, mark: volume.durableEnd, hash: BlobHash.none)
            let bytes = record.encode(salt: volume.salt, offset: volume.end)
            try onDisk { () throws(DiskError) in try volume.file.write(bytes, at: volume.end) }
            volume.markedEnd = volume.durableEnd
            volume.end += UInt64(bytes.count)
            state.withLock { [volume] in $0.shared = volume }
        }
    }

    /// Syncs the shared volume and shows what became durable. `syncing` is held.
    func syncShared() throws(BlobError) {
        guard let volume = state.withLock({ $0.shared }),
            volume.durableEnd < volume.end
        else { return }
        do throws(DiskError) {
            try volume.file.sync()
        } catch {
            state.withLock { $0.isDead = true }
            throw .disk(error)
        }
        state.withLock { state in
            state.shared?.durableEnd = volume.end
            let synced = state.unsynced.prefix { $0.location.offset < volume.end }
            for record in synced {
                // A blob that was removed while it moved stays removed.
                if record.replaced == nil || record.replaced == state.index.locations[record.hash] {
                    state.index.note(record.location, of: record.hash)
                } else {
                    state.index.note(garbage: record.location)
                }
            }
            state.unsynced.removeFirst(synced.count)
        }
    }

    // MARK: Volumes of one blob

    func takeID() -> UInt64 {
        state.withLock { state in
            defer { state.nextID += 1 }
            return state.nextID
        }
    }

    /// Makes the file of a volume with its header; nothing is durable yet.
    func makeVolume(
        _ id: UInt64, _ kind: VolumeHeader.Kind, at path: String
    ) throws(BlobError) -> (file: any File, salt: UInt64) {
        guard let random else { throw .dead }
        let header = VolumeHeader(kind: kind, id: id, salt: random.word())
        return try onDisk { () throws(DiskError) in
            let file = try fileSystem.open(path, .create)
            do throws(DiskError) {
                try file.write(header.encode(), at: 0)
            } catch {
                try? fileSystem.unlink(path)
                throw error
            }
            return (file, header.salt)
        }
    }

    /// Gives a finished upload its name, unless the blob has come in meanwhile.
    func promote(
        _ location: BlobLocation, _ salt: UInt64, as hash: BlobHash
    ) throws(BlobError) -> BlobLocation {
        var result = location
        try inSync { () throws(BlobError) in
            if let known = self.location(hash) {
                try? fileSystem.unlink(files.uploadPath(location.volume))
                result = known
                return
            }
            do throws(DiskError) {
                try fileSystem.renameDurably(
                    files.uploadPath(location.volume), to: files.path(location.volume))
            } catch {
                if !error.isWaitedOut { state.withLock { $0.isDead = true } }
                throw .disk(error)
            }
            state.withLock { state in
                state.index.add(volume: location.volume, salt: salt)
                state.index.note(location, of: hash)
            }
        }
        return result
    }

    /// Runs `body` while nothing else is synced, unless a sync has failed.
    func inSync(_ body: () throws(BlobError) -> Void) throws(BlobError) {
        try syncing.withLock { (_) throws(BlobError) in
            if state.withLock({ $0.isDead }) { throw .dead }
            try body()
        }
    }
}
