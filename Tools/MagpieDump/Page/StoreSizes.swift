import Bytes
import Platform

/// The files of a data directory, summed up by what they are for.
struct StoreSizes {
    private static let stores: [(prefix: String, name: String)] = [
        ("tree", "Tables"), ("log", "Log"), ("search", "Search index"), ("blobs", "Uploads"),
        ("ballast", "Reserve for a full disk"), ("backups", "Backups"),
        ("before-upgrade", "Upgrade checkpoint"), ("damaged-", "Set aside as damaged"),
    ]
    /// Symbolic links may lead in a circle.
    private static let depthMax: Int = 6

    private var sizes: [String: (bytes: UInt64, files: Int)] = [:]

    init(of data: String, _ places: Places) {
        for name in places.names(data) ?? [] {
            guard let store = Self.stores.first(where: { name.hasPrefix($0.prefix) }) else {
                continue
            }
            add(data + "/" + name, to: store.name, depth: 0, places)
        }
    }

    init(tree: String, _ places: Places) { add(tree, to: "Tables", depth: 0, places) }

    /// The stores, largest first.
    var list: [JSONObject] {
        let sorted = sizes.sorted { ($0.value.bytes, $0.key) > ($1.value.bytes, $1.key) }
        return sorted.map { name, size in ["name": name, "bytes": size.bytes, "count": size.files] }
    }

    private mutating func add(_ path: String, to store: String, depth: Int, _ places: Places) {
        if let names = places.names(path) {
            for name in names where depth < Self.depthMax {
                add(path + "/" + name, to: store, depth: depth + 1, places)
            }
        } else if let bytes = try? places.fileSystem.open(path, .read).size() {
            sizes[store, default: (0, 0)].bytes &+= bytes
            sizes[store, default: (0, 0)].files += 1
        }
    }
}
