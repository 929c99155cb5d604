import Bytes

/// Parsed JSON as one flat list of nodes, in the order of the text.
///
/// Foundation's tree costs an allocation for each value and a cast for each access, and it recurses
/// as deep as the input is nested. This list does neither, which imports need: on a message of
/// Slack, `JSONSerialization` takes three times as long, and `JSONDecoder` twenty times.
final class JSONDocument: Sendable {
    enum Kind: UInt8 { case null, boolean, number, string, array, object }

    /// The children of an array or object follow it. An object has keys and values in turn.
    struct Node {
        let kind: Kind
        /// Where its text lies in `texts`; empty for arrays and objects.
        let start: UInt32
        let end: UInt32
        /// The index behind it and all that it holds.
        var next: UInt32
    }

    private let nodes: [Node]
    private let texts: [UInt8]

    /// Nil unless the bytes are one whole value.
    init?(_ bytes: [UInt8]) {
        var parser = JSONParser(bytes)
        guard bytes.count < UInt32.max, parser.readDocument() else { return nil }
        (nodes, texts) = (parser.nodes, parser.texts)
    }

    func kind(of node: Int) -> Kind { nodes[node].kind }

    func text(of node: Int) -> String {
        String(decoding: texts[Int(nodes[node].start)..<Int(nodes[node].end)], as: UTF8.self)
    }

    func children(of node: Int) -> [Int] {
        var (children, child) = ([Int](), node + 1)
        while child < next(node) {
            children.append(child)
            child = next(child)
        }
        return children
    }

    func member(_ key: String, of node: Int) -> Int? {
        guard kind(of: node) == .object else { return nil }
        let (length, end) = (key.utf8.count, next(node))
        var (found, child) = (Int?.none, node + 1)
        while child < end {
            let range = Int(nodes[child].start)..<Int(nodes[child].end)
            if range.count == length, texts[range].elementsEqual(key.utf8) { found = child + 1 }
            child = next(child + 1)
        }
        return found
    }

    func spelling(of root: Int) -> String {
        var spelling = ""
        var open: [(end: Int, isObject: Bool, count: Int)] = []
        for node in root..<next(root) {
            if let (_, isObject, count) = open.last {
                if count > 0 { spelling += isObject && count % 2 == 1 ? ":" : "," }
                open[open.count - 1].count += 1
            }
            switch kind(of: node) {
            case .array, .object:
                spelling += kind(of: node) == .object ? "{" : "["
                open.append((next(node), kind(of: node) == .object, 0))
            case .string: spelling += JSONText.quoted(text(of: node))
            case .null, .boolean, .number: spelling += text(of: node)
            }
            while open.last?.end == node + 1 { spelling += open.removeLast().isObject ? "}" : "]" }
        }
        return spelling
    }

    private func next(_ node: Int) -> Int { Int(nodes[node].next) }
}
