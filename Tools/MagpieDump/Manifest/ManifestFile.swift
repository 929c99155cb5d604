import LSMTree
import Platform
import ShardStore

/// One manifest of a tree.
struct ManifestFile {
    let fileSystem: any FileSystem
    let directory: String
    let id: UInt64

    var path: String { directory + "/" + id.hex + ".manifest" }

    func read(_ visit: (_ offset: UInt64, ManifestEdit) -> Void) throws {
        try ManifestReader.read(fileSystem: fileSystem, directory: directory, id: id, visit)
    }

    /// How far the shards are, according to the last record that can be read.
    var positions: [ShardPosition] {
        var state: [UInt8] = []
        try? read { _, edit in state = edit.state ?? state }
        return (try? CutStateFormat.decode(state)) ?? []
    }

    /// What the records add up to, whether or not each follows on those before it.
    func uncheckedShape() throws -> TreeShape {
        var shape = TreeShape()
        try read { offset, edit in _ = shape.apply(edit, at: offset) }
        return shape
    }
}
