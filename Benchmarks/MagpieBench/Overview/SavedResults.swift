import Foundation

/// What a benchmark printed with `--json`: objects of several kinds, one a line.
struct SavedResults {
    private let path: String
    private var lines: [(data: Data, keys: Set<String>)] = []

    init(_ text: String, path: String) throws(UsageError) {
        self.path = path
        for line in text.split(whereSeparator: { $0 == "\n" || $0 == "\r\n" }) {
            let data = Data(line.utf8)
            guard let object = try? JSONSerialization.jsonObject(with: data) as? [String: Any]
            else {
                throw damage(at: lines.count)
            }
            lines.append((data, Set(object.keys)))
        }
    }

    /// The lines that have `key`. One that cannot be read is an error, since it might be a loss.
    func all<Line: Decodable>(_: Line.Type, with key: String) throws -> [Line] {
        try lines.enumerated().filter { $1.keys.contains(key) }.map { place, line in
            guard let value = try? JSONDecoder().decode(Line.self, from: line.data) else {
                throw damage(at: place)
            }
            return value
        }
    }

    private func damage(at place: Int) -> UsageError {
        UsageError("\(path):\(place + 1) is no result; run that benchmark again with --json")
    }
}
