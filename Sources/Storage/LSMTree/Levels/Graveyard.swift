import Platform
import SortedTable
import Synchronization

/// Table files that are no part of the tree any more.
package struct ObsoleteFiles: Equatable, Sendable {
    /// How many.
    package var files: Int = 0
    /// Their bytes.
    package var bytes: UInt64 = 0
}

/// Removes files on the install lane, whoever let go of them last: a reader must not wait for the
/// disk, and must not fail when a removal does.
final class Graveyard: Sendable {
    private let fileSystem: any FileSystem
    private let directory: String
    private let lane: any Lane
    private let isClosed: Atomic<Bool> = Atomic(false)
    /// The sizes of the files that no manifest lists any more and that are still there, by id.
    private let obsolete: Mutex<[UInt64: UInt64]> = Mutex([:])

    init(fileSystem: any FileSystem, directory: String, lane: any Lane) {
        self.fileSystem = fileSystem
        self.directory = directory
        self.lane = lane
    }

    /// Ends removals: the lane stops. What is left is removed at the next open.
    func close() {
        isClosed.store(true, ordering: .releasing)
    }

    /// Files that wait for their readers, or for the lane, to be removed; and those whose removal
    /// failed.
    var waiting: ObsoleteFiles {
        obsolete.withLock { ObsoleteFiles(files: $0.count, bytes: $0.values.reduce(0, +)) }
    }

    /// A file of so many bytes will be buried when its readers are gone.
    func expect(fileID: UInt64, bytes: UInt64) { obsolete.withLock { $0[fileID] = bytes } }

    func bury(fileID: UInt64, cache: BlockCache) {
        if isClosed.load(ordering: .acquiring) { return cache.removeAll(fileID: fileID) }
        // A table's last reader may be an event loop, which must not walk the whole cache.
        lane.submit { [self] in
            cache.removeAll(fileID: fileID)
            remove(fileID)
        }
    }

    /// Removes all files now, once the lane has stopped. Their readers have them open.
    func removeAll() {
        for fileID in obsolete.withLock({ $0.keys.sorted() }) { remove(fileID) }
    }

    private func remove(_ fileID: UInt64) {
        // A file that stays is an orphan, and the next open removes it.
        guard (try? fileSystem.unlink(directory + "/" + TableName.make(fileID))) != nil else {
            return
        }
        obsolete.withLock { $0[fileID] = nil }
    }
}
