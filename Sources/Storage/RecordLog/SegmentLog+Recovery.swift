import Bytes
package import Platform

/// What the start of a log found.
package struct LogRecovery: Equatable, Sendable {
    /// Segments that were read.
    package var segments = 0
    /// Records of the owner that were visited.
    package var records = 0
    /// Records that were past the last durable mark, and were written again.
    package var movedRecords = 0
    /// Where the records of the last segment ended; nil when there was no segment.
    package var end: LogPosition?
}

/// Starting a log.
///
/// 1. The last segment is the one with the highest id whose header is valid. Files above it never
///    came to life, unless a record in them proves otherwise: corruption. That there is no last
///    segment is corruption where the owner knows that there was a log.
/// 2. Its records are read up to the first place that does not parse. A mark beyond that place is
///    corruption, and so is a bookmark beyond it. Otherwise the tail is torn there.
/// 3. The segments before it are found through the headers' links, down to the lowest that was not
///    released. Each must be readable up to the end that its successor states: less is corruption.
/// 4. The owner sees every record below the last mark, and the last segment's header in any case.
/// 5. What lies past the last mark may have been read from memory that never reached the platter.
///    The owner sees these records at the positions that they will have in a fresh segment.
/// 6. Up to here no file has changed, so the owner can still refuse the log. Now the fresh segment
///    is written: copies first, sync, then the header that makes them count and the old tail not
///    count, sync.
extension SegmentLog {
    /// What a visitor gets: position, type, payload. The payload lives as long as the call.
    package typealias Visit = (
        LogPosition, UInt8, UnsafeRawBufferPointer
    ) throws(LogError) -> Void

    /// Opens the log in `directory`, which is made when missing.
    ///
    /// - Parameters:
    ///   - lane: makes and takes back files in the background; nil: the caller's thread does.
    ///   - segmentHeader: what the owner writes at the start of each segment: the state of its
    ///     world at this point of the log. Called here once, after all records below the last mark
    ///     were visited and before those past it; and in ``append(_:)`` before the records it is
    ///     about to write. The log keeps it: it must not keep the owner of the log alive.
    ///   - visit: sees every record in order. A segment header comes as type
    ///     ``RecordFormat/segmentHeaderType`` with the owner's bytes.
    /// - Throws: ``LogError/corrupt(_:)`` when something durable can't be read.
    package static func recover(
        fileSystem: any FileSystem, directory: String,
        options: SegmentLogOptions = SegmentLogOptions(), lane: (any Lane)? = nil,
        segmentHeader: @escaping () -> [UInt8], visit: Visit
    ) throws(LogError) -> SegmentLog {
        try LogStart(
            fileSystem: fileSystem, directory: directory, options: options, lane: lane,
            segmentHeader: segmentHeader, visit: visit
        ).resume()
    }
}

/// A log that has been read and not yet changed.
package struct LogStart {
    private struct Found {
        let header: SegmentHeader
        let file: any File
        /// The mark of its header record.
        let mark: UInt64
        /// Where the log leaves it: the end of records that are durable.
        var end: UInt64 = 0
    }

    private let fileSystem: any FileSystem
    private let directory: String
    private let options: SegmentLogOptions
    private let pool: SegmentPool
    private let ids: [UInt64]
    private var chain: [Found] = []
    /// Where the last segment stops being readable.
    private var readableEnd: UInt64 = 0
    private var floor: UInt64 = 1
    private let segmentHeader: () -> [UInt8]
    /// The payload of the fresh segment's first record.
    private var freshHeader: [UInt8] = []
    private var report = LogRecovery()

    private var freshID: UInt64 { (ids.last ?? 0) + 1 }
    private var freshHeaderEnd: UInt64 { UInt64(RecordFormat.size(payload: freshHeader.count)) }

    /// Whether the directory has no segment.
    package var isNew: Bool { chain.isEmpty }

    /// Takes steps 1 to 5, with the parameters of `SegmentLog.recover`.
    package init(
        fileSystem: any FileSystem, directory: String, options: SegmentLogOptions,
        lane: (any Lane)?, segmentHeader: @escaping () -> [UInt8], visit: SegmentLog.Visit
    ) throws(LogError) {
        self.fileSystem = fileSystem
        self.directory = directory
        self.options = options
        pool = SegmentPool(
            fileSystem: fileSystem, directory: directory, options: options, lane: lane)
        self.segmentHeader = segmentHeader
        // The bookmark is read first, because a tool may look at a log that still grows.
        let known = options.bookmark?.read(count: 2).map {
            LogPosition(segment: $0[0], offset: $0[1])
        }
        let names = try onDisk { () throws(DiskError) in try fileSystem.listIfPresent(directory) }
        ids = names.compactMap(SegmentName.id).sorted()
        try findSegments()
        if let known { try requireEnd(atLeast: known) }
        try visitDurable(visit)
        planFresh()
        try visitMoved(visit)
    }

    // MARK: 1–3: what is there

    private mutating func findSegments() throws(LogError) {
        for id in ids.reversed() {
            if let found = try open(id) {
                chain = [found]
                break
            }
        }
        if chain.isEmpty {
            if options.mayBeNew { return }
            throw .corrupt(
                file: directory, expected: "the segments of a log that was in use",
                found: ids.isEmpty ? "none" : "only files that never held a record")
        }
        try readLast()
        while let oldest = chain.first, oldest.header.previous >= floor, oldest.header.previous > 0
        {
            let id = oldest.header.previous
            guard ids.contains(id), var found = try open(id) else {
                throw .corrupt(
                    file: path(id),
                    expected: "the segment before \(path(oldest.header.segment))",
                    found: ids.contains(id) ? "no valid header" : "no file")
            }
            found.end = oldest.header.previousEnd
            chain.insert(found, at: 0)
        }
    }

    private func requireEnd(atLeast known: LogPosition) throws(LogError) {
        #if PlantedBugs
            if PlantedBug.cutRot.isOn { return }
        #endif
        if let end = report.end, end >= known { return }
        throw .corrupt(
            file: path(known.segment),
            offset: report.end?.segment == known.segment ? readableEnd : 0,
            expected: "records up to byte \(known.offset)",
            found: ids.contains(known.segment) ? "no more" : "no file")
    }

    /// Opens a segment; nil when it never came to life.
    private func open(_ id: UInt64) throws(LogError) -> Found? {
        let file = try onDisk { () throws(DiskError) in try fileSystem.open(path(id), .read) }
        var scanner = try RecordScanner(file, id: id)
        switch try scanner.scan(at: 0) {
        case .record(let record, let payload, _):
            guard record.type == RecordFormat.segmentHeaderType,
                let header = SegmentHeader(payload), header.segment == id
            else {
                throw .corrupt(
                    file: path(id), expected: "a segment header of version 1",
                    found: "type \(record.type), \(record.length) bytes")
            }
            return Found(header: header, file: file, mark: record.mark)
        case .unreadable(let expected, let found):
            if try scanner.proof(beyond: 0) != nil {
                throw .corrupt(file: path(id), expected: expected, found: found)
            }
            file.close()
            return nil
        }
    }

    private mutating func readLast() throws(LogError) {
        let last = chain[0]
        let id = last.header.segment
        var scanner = try RecordScanner(last.file, id: id)
        var offset: UInt64 = 0
        var mark = last.mark
        floor = max(1, last.header.first)
        reading: while true {
            switch try scanner.scan(at: offset) {
            case .record(let record, let payload, let end):
                mark = max(mark, record.mark)
                if let released = RecordFormat.releasedFloor(type: record.type, payload) {
                    floor = max(floor, min(id, released))
                }
                offset = end
            case .unreadable(let expected, let found):
                let proof = try scanner.proof(beyond: offset)
                #if PlantedBugs
                    if PlantedBug.cutRot.isOn {
                        mark = min(mark, offset)
                        break reading
                    }
                #endif
                if mark > offset || proof != nil {
                    throw .corrupt(file: path(id), offset: offset, expected: expected, found: found)
                }
                break reading
            }
        }
        readableEnd = offset
        report.end = LogPosition(segment: id, offset: offset)
        // Without a mark not even the header is proved; what follows it is carried over then, and
        // the fresh segment's header takes its place.
        chain[0].end = mark
    }

    // MARK: 4: what is durable

    private mutating func visitDurable(_ visit: SegmentLog.Visit) throws(LogError) {
        for found in chain {
            report.segments += 1
            let id = found.header.segment
            var scanner = try RecordScanner(found.file, id: id)
            var offset: UInt64 = 0
            repeat {
                guard case .record(let record, let payload, let end) = try scanner.scan(at: offset),
                    end <= found.end || found.end == 0
                else { throw try corruption(&scanner, offset, end: found.end) }
                let position = LogPosition(segment: id, offset: offset)
                if offset == 0 {
                    try visit(position, record.type, SegmentHeader.owner(in: payload))
                } else if record.type <= RecordFormat.ownerTypeMax {
                    report.records += 1
                    try visit(position, record.type, payload)
                }
                offset = end
            } while offset < found.end
        }
    }

    private func corruption(
        _ scanner: inout RecordScanner, _ offset: UInt64, end: UInt64
    ) throws(LogError) -> LogError {
        switch try scanner.scan(at: offset) {
        case .unreadable(let expected, let found):
            .corrupt(file: scanner.file.path, offset: offset, expected: expected, found: found)
        case .record:
            .corrupt(
                file: scanner.file.path, offset: offset, expected: "a record that ends by \(end)",
                found: "a longer one")
        }
    }

    // MARK: 5 and 6: a fresh segment for the tail

    /// Calls `body` for every record of the owner past the last mark.
    private func forTail(
        _ body: (UInt8, UnsafeRawBufferPointer) throws(LogError) -> Void
    ) throws(LogError) {
        guard let last = chain.last else { return }
        var scanner = try RecordScanner(last.file, id: last.header.segment)
        var offset = last.end
        while offset < readableEnd {
            guard case .record(let record, let payload, let end) = try scanner.scan(at: offset)
            else { throw try corruption(&scanner, offset, end: readableEnd) }
            if record.type <= RecordFormat.ownerTypeMax { try body(record.type, payload) }
            offset = end
        }
    }

    private mutating func planFresh() {
        let id = freshID
        var header = SegmentHeader(
            segment: id, previous: 0, previousEnd: 0, first: chain.isEmpty ? id : floor)
        if let last = chain.last {
            let isProved = last.end > 0
            header.previous = isProved ? last.header.segment : last.header.previous
            header.previousEnd = isProved ? last.end : last.header.previousEnd
        }
        freshHeader = header.encode(owner: segmentHeader())
    }

    private func writeFresh() throws(LogError) -> SegmentLog.Segment {
        let (id, headerEnd) = (freshID, freshHeaderEnd)
        let made = try onDisk { () throws(DiskError) in
            try fileSystem.makeDirectory(directory)
            return try pool.prepare(id: id)
        }
        var buffer: [UInt8] = []
        var written = headerEnd
        try forTail { (type, payload) throws(LogError) in
            RecordFormat.append(
                type: type, payload: payload, mark: 0, id: id,
                offset: written + UInt64(buffer.count), to: &buffer)
            if buffer.count >= 1 << 20 {
                try onDisk { () throws(DiskError) in try made.file.write(buffer, at: written) }
                written += UInt64(buffer.count)
                buffer.removeAll(keepingCapacity: true)
            }
        }
        let end = written + UInt64(buffer.count)
        var front: [UInt8] = []
        freshHeader.withUnsafeBytes { raw in
            RecordFormat.append(
                type: RecordFormat.segmentHeaderType, payload: raw,
                mark: end > headerEnd ? end : 0, id: id, offset: 0, to: &front)
        }
        try onDisk { () throws(DiskError) in
            if end > headerEnd {
                try made.file.write(buffer, at: written)
                try made.file.sync()
            }
            try made.file.write(front, at: 0)
            try made.file.sync()
        }
        return SegmentLog.Segment(id: id, file: made.file, end: end)
    }

    private mutating func visitMoved(_ visit: SegmentLog.Visit) throws(LogError) {
        let id = freshID
        var offset = freshHeaderEnd
        var moved = 0
        try forTail { (type, payload) throws(LogError) in
            try visit(LogPosition(segment: id, offset: offset), type, payload)
            offset += UInt64(RecordFormat.size(payload: payload.count))
            moved += 1
        }
        report.movedRecords = moved
        report.records += moved
    }

    /// Takes step 6. All records that were visited are durable when this returns.
    package consuming func resume() throws(LogError) -> SegmentLog {
        let fresh = try writeFresh()
        let halfCopy = "\(directory)/\(RescuedFile.temporaryName)"
        if (try? fileSystem.exists(halfCopy)) == true { try? fileSystem.unlink(halfCopy) }
        var chain = chain
        if let last = chain.last, last.end == 0 { chain.removeLast() }
        // What lies behind counts no more; its space comes back. Failing to is harmless.
        if let last = chain.last {
            try? fileSystem.open(last.file.path, .readWrite).truncate(last.end)
        }
        let kept = Set(chain.map(\.header.segment))
        pool.retire(ids.filter { !kept.contains($0) }.map(SegmentName.name), mustWipe: true)
        let segments = chain.map {
            SegmentLog.Segment(id: $0.header.segment, file: $0.file, end: $0.end)
        }
        return SegmentLog(
            options: options, pool: pool, segmentHeader: segmentHeader,
            recovery: report, segments: segments + [fresh], floor: floor)
    }

    private func path(_ id: UInt64) -> String {
        "\(directory)/\(SegmentName.name(id))"
    }
}
