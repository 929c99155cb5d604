package import Platform

/// What a store's directory holds. Taking a survey reads each volume's index, or else its record
/// headers, and writes nothing; ``settle()`` then clears away what a crash has left.
struct BlobSurvey {
    let fileSystem: any FileSystem
    let directory: String
    let files: VolumeFiles
    private(set) var state: BlobStore.State = BlobStore.State()
    private(set) var corruption: [Corruption] = []
    private(set) var torn: [String] = []
    private var uploads: [UInt64] = []
    private var stillborn: [UInt64] = []
    /// The names of indexes that speak for no volume.
    private var staleIndexes: Set<String> = []
    private var tails: [VolumeTail] = []

    init(
        _ fileSystem: any FileSystem, _ directory: String, openMax: Int, mode: OpenMode
    ) throws(DiskError) {
        (self.fileSystem, self.directory) = (fileSystem, directory)
        files = VolumeFiles(
            fileSystem: fileSystem, directory: directory, openMax: openMax, mode: mode)
        state.isDead = mode == .read
        let names = try fileSystem.listIfPresent(directory)
        staleIndexes = Set(names.filter(VolumeName.isIndex))
        for (id, isUpload) in names.compactMap(VolumeName.parse) {
            state.nextID = max(state.nextID, id &+ 1)
            if isUpload {
                uploads.append(id)
            } else if staleIndexes.contains(VolumeName.index(id)), let scan = files.readIndex(id) {
                staleIndexes.remove(VolumeName.index(id))
                state.index.take(scan, of: id)
                state.unscanned.insert(id)
                state.shared = nil
            } else if let scan = try files.scan(id) {
                take(scan, of: id)
            }
        }
    }

    private mutating func take(_ scan: VolumeScan, of id: UInt64) {
        let tail = VolumeTail(scan, of: id)
        if scan.isStillborn || tail.tornBytes > 0 { torn.append(files.path(id)) }
        if scan.isStillborn { return stillborn.append(id) }
        if !tail.isEmpty { tails.append(tail) }
        state.index.take(scan, of: id)
        corruption += scan.corruption
        // Only the last one takes more, or a later copy could stand before an earlier one.
        if !scan.corruption.isEmpty {
            state.shared = nil
        } else if let header = scan.header, header.kind == .shared {
            state.unindexed.append(id)
            state.shared = files.openFile(id).map {
                BlobStore.Volume(
                    id: id, salt: header.salt, file: $0, end: scan.end, durableEnd: scan.end,
                    blobEnd: scan.end, markedEnd: scan.mark)
            }
        }
    }

    func settle() throws(DiskError) {
        try fileSystem.makeDirectory(directory)
        for id in uploads { try fileSystem.unlink(files.uploadPath(id)) }
        // One that stays is ignored again.
        for name in staleIndexes.sorted() { try? fileSystem.unlink("\(directory)/\(name)") }
        for id in stillborn { try files.remove(id) }
        for tail in tails { try tail.settle(files) }
        try fileSystem.syncDirectory(directory)
    }
}

extension BlobStore {
    /// Opens the store in `directory`, which is made when missing.
    ///
    /// Once all volumes are read, unfinished uploads are removed, torn tails are cut, and what no
    /// mark proves to be durable is written again. What can't be read although it was durable is
    /// left as it is and told in ``corruption``; its blobs are missing.
    ///
    /// - Parameter random: gives each volume its salt.
    package static func open(
        fileSystem: any FileSystem, directory: String,
        options: BlobStoreOptions = BlobStoreOptions(), random: any RandomSource
    ) throws(BlobError) -> BlobStore {
        try onDisk { () throws(DiskError) in
            let survey = try BlobSurvey(
                fileSystem, directory, openMax: options.openFilesMax, mode: .readWrite)
            try survey.settle()
            return BlobStore(survey, options: options, random: random)
        }
    }

    /// Shows what ``open(fileSystem:directory:options:random:)`` would, and changes no file. A
    /// missing directory is an empty store. Writes throw ``BlobError/dead``.
    package static func openReadOnly(
        fileSystem: any FileSystem, directory: String
    ) throws(BlobError) -> BlobStore {
        let options = BlobStoreOptions()
        return try onDisk { () throws(DiskError) in
            BlobStore(
                try BlobSurvey(fileSystem, directory, openMax: options.openFilesMax, mode: .read),
                options: options, random: nil)
        }
    }
}
