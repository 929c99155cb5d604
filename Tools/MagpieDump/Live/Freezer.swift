import Platform
import RecordLog
import SearchIndex
import ShardStore
import SortedTable

/// Captures the files of a running node in a state that a crash could have left.
///
/// Repeating a command until it passes would not do: its output is already printed, and a long
/// command always meets a merge. So only this short capture is repeated. Most files are immutable
/// or only grow, and an open descriptor and a size preserve them. Segments of the log are
/// overwritten when they are reused, so they are copied to memory.
struct Freezer {
    private static let attemptsMax: Int = 50
    /// A fault is the directory's own when so many captures show it.
    private static let sightingsMin: Int = 3

    private let data: String
    private let disk: any FileSystem
    private var frozen: FrozenFiles
    private var descriptorsLeft: Int = ProcessLimits.raiseOpenFiles() - 256
    private var faults: [String] = []

    private init(_ data: String, _ disk: any FileSystem) {
        (self.data, self.disk, frozen) = (data, disk, FrozenFiles(over: disk))
    }

    /// Captures a data directory until its files fit together, or keep showing the same faults.
    static func freeze(_ data: String, on disk: any FileSystem) throws -> FrozenFiles {
        var sightings: [String: Int] = [:]
        for _ in 0..<attemptsMax {
            var freezer = Freezer(data, disk)
            guard freezer.capture() else { continue }
            for fault in Set(freezer.faults) { sightings[fault, default: 0] += 1 }
            if freezer.faults.allSatisfy({ sightings[$0, default: 0] >= sightingsMin }) {
                return freezer.frozen
            }
        }
        throw UsageMistake(
            "\(data) changes faster than it can be read: try again, or stop the node")
    }

    /// Takes each store before the one that it depends on. Returns false if a cut came between tree
    /// and log, since the log may have dropped what the captured tables lack.
    private mutating func capture() -> Bool {
        copyLogEnd()
        let indexes = names(in: data + "/search").map { data + "/search/" + $0 }
        for index in indexes { pin(index) { $0 == IndexInspection.manifestName } }
        pin(data + "/tree") { TableName.fileID($0) == nil }
        let segments = copyLog()
        guard shape(on: disk)?.state == shape(on: frozen)?.state else { return false }
        // Indexes are optional, so they get only the descriptors that the volumes leave.
        pin(data + "/blobs") { !$0.contains(".index") }
        for segment in segments { trim(segment) }
        for index in indexes { checkIndex(index) }
        checkTree()
        faults += Report.faults(of: data + "/log") { [frozen, data] report in
            try LogInspector(places: Places(frozen), report: report).verify(data + "/log")
        }
        return true
    }

    private func names(in folder: String) -> [String] { (try? disk.list(folder)) ?? [] }

    private func shape(on files: any FileSystem) -> TreeShape? {
        try? Places(files).currentManifest(in: data + "/tree")?.uncheckedShape()
    }

    /// Opens the files that name others, and then all that a second listing shows.
    private mutating func pin(_ path: String, first isFirst: (String) -> Bool) {
        guard let listed = try? disk.list(path) else { return }
        var folder = FrozenFiles.Folder()
        func pin(_ name: String) {
            guard folder.names.insert(name).inserted, descriptorsLeft > 0 else { return }
            do throws(DiskError) {
                folder.files[name] = try FrozenFile(disk.open(path + "/" + name, .read))
                descriptorsLeft -= 1
            } catch {
                if error.reason == .notFound { folder.names.remove(name) }
            }
        }
        // In this order, CURRENT and MANIFEST-COPY precede the manifest.
        listed.filter(isFirst).reversed().forEach(pin)
        names(in: path).forEach(pin)
        frozen[path] = folder
    }

    /// The bookmark comes before the log, which must not seem to end below it.
    private mutating func copyLogEnd() {
        let path = "\(data)/\(StoreReader.logEndName)"
        let file = try? disk.open(path, .read)
        frozen.pin(file.flatMap { try? FrozenFile($0, copy: $0.read(4_096, at: 0)) }, at: path)
    }

    /// Copies the oldest segment first, so that the newest tells of all that were released.
    private mutating func copyLog() -> [any File] {
        guard let listed = try? disk.list(data + "/log") else { return [] }
        var folder = FrozenFiles.Folder(names: Set(listed))
        var sources: [any File] = []
        for name in listed where Places.id(name, ending: ".log") != nil {
            do throws(DiskError) {
                let file = try disk.open(data + "/log/" + name, .read)
                folder.files[name] = try FrozenFile(file, copy: file.read(Int(file.size()), at: 0))
                sources.append(file)
                descriptorsLeft -= 1
            } catch {
                guard error.reason == .notFound else { continue }
                folder.names.remove(name)
                faults.append("\(error)")
            }
        }
        frozen[data + "/log"] = folder
        return sources
    }

    /// A writer that overtakes the reader leaves a hole in the copy, which looks like damage.
    /// Unless the file has the same hole, the copy ends there.
    private mutating func trim(_ source: any File) {
        guard let copy = try? frozen.open(source.path, .read), let hole = Self.hole(in: copy),
            Self.hole(in: source) != hole
        else { return }
        frozen[data + "/log"]?.files[Places.name(source.path)] =
            try? FrozenFile(source, copy: copy.read(Int(hole), at: 0))
    }

    private static func hole(in file: any File) -> UInt64? {
        do throws(LogError) {
            let id = Places.id(Places.name(file.path), ending: ".log") ?? 0
            _ = try RecordFileReader.readAll(file, id: id) { _, _, _ in }
        } catch {
            return error.corruption?.offset
        }
        return nil
    }

    private mutating func checkTree() {
        guard let shape = shape(on: frozen) else { return faults.append("no manifest") }
        let tables = TableInspector(places: Places(frozen), report: .silent)
        check(data + "/tree", listed: shape.byID.keys.map(TableName.make)) { path in
            if path.hasSuffix(TableName.ending) { _ = try tables.open(path) }
        }
    }

    private mutating func checkIndex(_ folder: String) {
        guard let index = try? IndexInspection.read(files: frozen, directory: folder) else {
            return
        }
        check(folder, listed: index.segments.flatMap(\.files)) { [frozen] path in
            guard let id = IndexInspection.segmentID(Places.name(path)) else { return }
            _ = try IndexInspection.openSegment(files: frozen, path: path, fileID: id)
        }
    }

    /// Notes the listed files that are gone, and hides unlisted ones that are still being written.
    private mutating func check(_ folder: String, listed: [String], open: (String) throws -> Void) {
        let names = frozen[folder]?.names ?? []
        faults += listed.filter { !names.contains($0) }.map { "no \(folder)/\($0)" }
        for name in names.subtracting(listed) where (try? open(folder + "/" + name)) == nil {
            frozen[folder]?.names.remove(name)
        }
    }
}
