import Bytes
import ChatModel
import NodeCore
package import Platform
package import Replication
import ShardStore

/// The identity of a node. It is written when the data directory is made, when the node founds or
/// joins its cluster, and when the node takes a new incarnation because its log or tables are
/// corrupt.
///
/// The file has two equal copies, so that the node survives one torn or corrupt copy. No
/// other file has its secrets, so each start also keeps a copy of the whole file.
///
/// Layout: docs/formats/superblock.md.
package struct Superblock: Equatable, Sendable {
    static let copyBytes = 4096
    package static let name: String = "SUPERBLOCK"
    package static let copyName: String = "SUPERBLOCK-COPY"
    private static let withoutCopy: String =
        "Without a copy, start a node of a cluster with an empty directory. For a single node, "
        + "restore a backup; `magpie-dump db export` still reads its messages"
    private static let magic = Array("MAGPIESB".utf8)
    /// Bytes before the secret of names.
    private static let bodyBytes = 246
    private static let secretBytes = 32
    private static let version: UInt32 = 3
    private static let versionWithoutNames: UInt32 = 2

    package var number: NodeNumber
    package var node: [UInt8]
    package var incarnation: UInt64
    /// Nil until the cluster is formed.
    package var formation: Formation?

    func encode() -> [UInt8] {
        var writer = ByteWriter(capacity: Self.copyBytes)
        writer.write(raw: Self.magic)
        let hasNames = formation?.names != nil
        writer.write(fixed: hasNames ? Self.version : Self.versionWithoutNames)
        writer.write(fixed: number)
        writer.write(UInt8(formation == nil ? 0 : 1))
        writer.write(UInt8(formation?.founders.count ?? 0))
        writer.write(raw: node)
        writer.write(fixed: incarnation)
        writer.write(fixed: formation?.epoch ?? 0)
        writer.write(raw: formation?.key ?? [UInt8](repeating: 0, count: 32))
        writer.write(raw: formation?.cluster ?? [UInt8](repeating: 0, count: 16))
        for founder in formation?.founders ?? [] {
            writer.write(fixed: founder.number)
            writer.write(fixed: founder.incarnation)
        }
        writer.write(raw: [UInt8](repeating: 0, count: Self.bodyBytes - 3 - writer.count))
        writer.write(formation?.level?.rawValue ?? 0)
        writer.write(fixed: formation?.storedShards ?? 0)
        if let names = formation?.names { writer.write(raw: names) }
        writer.write(fixed: Checksum.xxh3(writer.bytes, seed: 2))
        writer.write(raw: [UInt8](repeating: 0, count: Self.copyBytes - writer.count))
        return writer.bytes
    }

    /// The superblock of a copy's bytes; nil when they are none of this version.
    static func decode(_ bytes: [UInt8]) -> Superblock? {
        try? bytes.withUnsafeBytes { raw -> Superblock? in
            var reader = ByteReader(raw)
            guard Array(try reader.readRaw(8)) == magic else { return nil }
            let version: UInt32 = try reader.readFixed()
            guard version == Self.version || version == versionWithoutNames else { return nil }
            let number: NodeNumber = try reader.readFixed()
            let isFormed = try reader.readByte()
            let count = Int(try reader.readByte())
            guard number > 0, isFormed <= 1, count <= ShardLayout.votersMax else { return nil }
            var block = Superblock(
                number: number, node: Array(try reader.readRaw(16)),
                incarnation: try reader.readFixed())
            let epoch: UInt64 = try reader.readFixed()
            let key = Array(try reader.readRaw(32))
            let cluster = Array(try reader.readRaw(16))
            var founders: [Formation.Founder] = []
            for _ in 0..<count {
                founders.append(
                    .init(number: try reader.readFixed(), incarnation: try reader.readFixed()))
            }
            _ = try reader.readRaw(bodyBytes - 3 - reader.offset)
            let level = try reader.readByte()
            guard let dataShards = Formation.dataShards(stored: try reader.readFixed()) else {
                return nil
            }
            let names = version == Self.version ? Array(try reader.readRaw(secretBytes)) : nil
            if isFormed == 1 {
                block.formation = Formation(
                    cluster: cluster, epoch: epoch, key: key, names: names, founders: founders,
                    dataShards: dataShards)
                block.formation?.level = level == 0 ? nil : ShardLevel(rawValue: level)
            }
            let sum = Checksum.xxh3(Array(bytes[0..<reader.offset]), seed: 2)
            return try reader.readFixed(UInt64.self) == sum ? block : nil
        }
    }

    /// Reads the superblock of `directory`, or makes one for a directory that is empty.
    static func openOrCreate(
        in directory: String, number: NodeNumber, seams: NodeSeams
    ) throws -> Superblock {
        if let found = try find(in: directory, seams.fileSystem) { return found }
        let block = Superblock(number: number, random: seams.random)
        try block.write(in: directory, seams.fileSystem)
        return block
    }

    /// The superblock that counts in `directory`; nil for a directory that is empty.
    static func find(in directory: String, _ files: any FileSystem) throws -> Superblock? {
        let path = "\(directory)/\(name)"
        let own = try files.exists(path) ? Result { try read(path, files) } : nil
        if let copy = try? read("\(directory)/\(copyName)", files),
            try files.exists(directory + "/log")
        {
            guard let block = try? own?.get() else { return copy }
            // The file was set back to before the founding, a recovery or a repair.
            if block.node == copy.node, block.formation?.epoch ?? 0 < copy.formation?.epoch ?? 0 {
                return copy
            }
        }
        if let own { return try own.get() }
        if try files.exists(directory + "/" + Restoration.mark) {
            throw StartFailure("magpie restore was interrupted in \(directory): run it again")
        }
        for name in ["log", "tree", "blobs"] where try files.exists(directory + "/" + name) {
            throw StartFailure(
                "\(directory) holds \(name)/ but no SUPERBLOCK: it is no Magpie data directory, "
                    + "or its superblock was lost; restore it from a copy of this directory. "
                    + withoutCopy)
        }
        return nil
    }

    /// Whether the file holds exactly this superblock, twice.
    func isWhole(in directory: String, _ files: any FileSystem, as name: String = name) -> Bool {
        (try? files.contents(of: "\(directory)/\(name)", bytesMax: 2 * Self.copyBytes)) == encode()
            + encode()
    }

    /// Reads the first copy that is sound.
    package static func read(_ path: String, _ files: any FileSystem) throws -> Superblock {
        let file = try files.open(path, .read)
        defer { file.close() }
        for copy in 0..<2 {
            let bytes: [UInt8]
            do {
                bytes = try file.read(copyBytes, at: UInt64(copy * copyBytes))
            } catch {
                guard copy == 0, error.isUnreadable else { throw error }
                continue
            }
            if let block = decode(bytes) { return block }
            if copy == 0, bytes.starts(with: magic + [1]) {
                throw StartFailure(
                    "\(path) is of version 1: the directory was made before nodes had numbers; "
                        + "read it with the version that made it")
            }
        }
        throw StartFailure(
            "\(path): both copies (offsets 0 and \(copyBytes)) fail their checksum; "
                + "restore the file from a copy of this directory. " + withoutCopy)
    }

    /// Written under another name and renamed, so a crash leaves either the old or the new one.
    package func write(in directory: String, _ files: any FileSystem, as name: String = name) throws
    {
        let path = "\(directory)/\(name)"
        let temporary = path + ".new"
        if try files.exists(temporary) { try files.unlink(temporary) }
        let file = try files.open(temporary, .create)
        defer { file.close() }
        let bytes = encode()
        for copy in 0..<2 {
            try bytes.withUnsafeBytes { try file.write($0, at: UInt64(copy * Self.copyBytes)) }
        }
        try file.sync()
        try files.renameDurably(temporary, to: path)
    }
}

extension Superblock {
    /// Of a new node, which belongs to no cluster.
    init(number: NodeNumber, random: any RandomSource) {
        self.init(
            number: number, node: UserID(hash: random.bytes(16)).bytes,
            incarnation: random.word() | 1)
    }
}
