internal import Bytes
internal import Platform

/// One block of a table, as reports show it.
package struct BlockReport: Equatable, Sendable {
    /// What it is.
    package let role: TableFormat.Role
    /// Where it stands.
    package let handle: BlockHandle
    /// How it is stored.
    package let encoding: TableFormat.Encoding
    /// Bytes of its content, expanded.
    package let contentBytes: Int
    /// Its rows; 0 in blocks without rows.
    package let rows: Int
    /// The lowest internal key of a data block, the lowest separator of an index or root block;
    /// empty in other blocks.
    package let firstKey: [UInt8]
    /// The highest; as above.
    package let lastKey: [UInt8]
    /// The checksum behind the payload.
    package let checksum: UInt64
}

/// The map of a table.
package struct TableLayout: Equatable, Sendable {
    /// All blocks in file order.
    package let blocks: [BlockReport]
    /// Where the footer stands.
    package let footerOffset: UInt64
    /// Bytes of the file.
    package let bytes: UInt64
}

extension TableReader {
    /// Reads every block from the disk, past the cache, and describes it. Checks checksums and
    /// the inside of blocks, not more.
    ///
    /// - Parameter onDamage: gets the error of each block that cannot be read, which is then left
    ///   out. Without it, the first such error is thrown.
    package func layout(onDamage: ((TableError) -> Void)? = nil) throws(TableError) -> TableLayout {
        var blocks: [BlockReport] = []
        func read(_ handle: BlockHandle, _ role: TableFormat.Role) throws(TableError)
            -> [BlockReport]
        {
            do throws(TableError) {
                return [try report(handle, role)]
            } catch {
                guard let onDamage else { throw error }
                onDamage(error)
                return []
            }
        }
        for partition in 0..<root.rowCount {
            let soundIndex = try read(root.handle(partition), .index)
            if !soundIndex.isEmpty {
                let index = try loader.load(root.handle(partition), .index)
                for entry in 0..<index.block.rowCount {
                    blocks += try read(index.block.handle(entry), .data)
                }
            }
            for (part, role) in [(1, TableFormat.Role.filter), (2, .prefixFilter)] {
                let handle = root.handle(partition, part: part)
                if handle.bytes > 0 { blocks += try read(handle, role) }
            }
            blocks += soundIndex
        }
        blocks += try read(footer.root, .root)
        if footer.tombstones.bytes > 0 { blocks += try read(footer.tombstones, .tombstones) }
        blocks += try read(footer.properties, .properties)
        return TableLayout(blocks: blocks, footerOffset: loader.endOffset, bytes: bytes)
    }

    /// Reads every byte of the file from the disk, past the cache, and checks what can be checked:
    /// checksums, that blocks follow each other without gaps up to the footer, the order of keys,
    /// separators, that filters know every key, and that the properties are those of the rows.
    /// `visit` sees every row in order (internal key, value). The answer is the digest of the whole
    /// file, for the caller to compare with the manifest's.
    @discardableResult
    package func verify(
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Void = { _, _ in }
    ) throws(TableError) -> UInt64 {
        var walk = TableWalk(self)
        while try walk.step(visit) != nil {}
        return try digest()
    }

    /// The digest of the whole file as it is on the disk; see ``TableFormat/digest(_:after:)``.
    package func digest() throws(TableError) -> UInt64 {
        let piece = UnsafeMutableRawBufferPointer.allocate(
            byteCount: TableFormat.digestPieceBytes, alignment: 16)
        defer { piece.deallocate() }
        var digest = fileID
        var offset: UInt64 = 0
        while offset < bytes {
            let wanted = Int(min(UInt64(piece.count), bytes - offset))
            let target = UnsafeMutableRawBufferPointer(rebasing: piece[..<wanted])
            try loader.file.readFully(into: target, at: offset)
            digest = TableFormat.digest(UnsafeRawBufferPointer(target), after: digest)
            offset += UInt64(wanted)
        }
        return digest
    }

    private func report(
        _ handle: BlockHandle, _ role: TableFormat.Role
    ) throws(TableError) -> BlockReport {
        let loaded = try loader.load(handle, role)
        let block = loaded.block
        let (type, checksum) = try loader.trailer(handle)
        let rows = block.rowCount
        return BlockReport(
            role: block.isColumnar ? .columns : role, handle: handle,
            encoding: TableFormat.Encoding(rawValue: type >> 4) ?? .raw,
            contentBytes: block.count, rows: rows, firstKey: rows > 0 ? block.copyKey(0) : [],
            lastKey: rows > 0 ? block.copyKey(rows - 1) : [], checksum: checksum)
    }
}

extension BlockLoader {
    /// Type and checksum behind a payload, unchecked.
    func trailer(_ handle: BlockHandle) throws(TableError) -> (type: UInt8, checksum: UInt64) {
        let target = UnsafeMutableRawBufferPointer.allocate(
            byteCount: TableFormat.trailerBytes, alignment: 16)
        defer { target.deallocate() }
        try file.readFully(into: target, at: handle.offset &+ UInt64(handle.bytes))
        return (
            target[0],
            UInt64(littleEndian: target.loadUnaligned(fromByteOffset: 1, as: UInt64.self))
        )
    }
}
