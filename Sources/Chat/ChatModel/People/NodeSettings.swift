package import Bytes

/// What a node's settings say that concerns the other nodes. The meta shard keeps it, so that it
/// counts also while the node is down.
///
/// Layout: docs/formats/commands.md.
package struct NodeSettings: Equatable, Portable {
    package var node: UInt16
    package var rules: PeopleRules
    /// The settings in which nodes should agree, by key, as options would give them.
    package var values: [String: [String]]

    package init(node: UInt16, rules: PeopleRules, values: [String: [String]]) {
        self.node = node
        self.rules = rules
        self.values = values
    }

    package init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(node: try reader.readFixed(), rules: try PeopleRules(from: &reader), values: [:])
        var last: String?
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            let (start, key) = (reader.offset, try reader.readText())
            guard last.map({ $0 < key }) ?? true else {
                throw .invalid(offset: start, what: "order of settings")
            }
            (last, values[key]) = (key, try [String](from: &reader))
        }
    }

    /// Writes it as in a command.
    package func write(to writer: inout ByteWriter) {
        writer.write(fixed: node)
        rules.write(to: &writer)
        writer.write(varint: UInt64(values.count))
        for (key, texts) in values.sorted(by: { $0.key < $1.key }) {
            writer.write(text: key)
            texts.write(to: &writer)
        }
    }
}
