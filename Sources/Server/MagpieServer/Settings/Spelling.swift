/// Finds the word that was probably meant.
enum Spelling {
    /// The word most like `text`; nil when none is near. Case, dashes and underscores do not count:
    /// `disk-budget` and `DISK_BUDGET` are `diskBudget`.
    static func nearest(to text: String, among words: [String]) -> String? {
        let letters = plain(text)
        guard letters.count <= 64 else { return nil }
        let near = words.map { word in
            let other = plain(word)
            // Who writes the beginning of a word means it: `warn`.
            let isBeginning = letters.count > 2 && other.starts(with: letters)
            return (word: word, distance: isBeginning ? 1 : distance(letters, other))
        }.min { $0.distance < $1.distance }
        guard let near, near.distance <= max(1, letters.count / 3) else { return nil }
        return near.word
    }

    /// "did you mean X?", or what there is.
    static func hint(for text: String, among words: [String]) -> String {
        nearest(to: text, among: words).map { "did you mean \($0)?" }
            ?? "known are \(words.joined(separator: ", "))"
    }

    private static func plain(_ text: String) -> [Character] {
        text.lowercased().filter { !"-_".contains($0) }
    }

    /// Letters to change, add or leave out (Levenshtein).
    private static func distance(_ one: [Character], _ other: [Character]) -> Int {
        var row = Array(0...other.count)
        for (index, letter) in one.enumerated() {
            var diagonal = row[0]
            row[0] = index + 1
            for column in other.indices {
                let changed = diagonal + (letter == other[column] ? 0 : 1)
                diagonal = row[column + 1]
                row[column + 1] = min(changed, diagonal + 1, row[column] + 1)
            }
        }
        return row[other.count]
    }
}
