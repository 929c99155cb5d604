/// What stands behind the `@` of a mention.
package enum UserTag {
    static let bytesMax = 64

    /// The names that a tag may mean, the longest first: a user name may end in a full stop or
    /// another mark, and so may a sentence.
    package static func readings(of tag: String) -> [String] {
        let marks = tag.unicodeScalars.reversed().prefix(while: isMark).count
        return (0...min(marks, 3)).compactMap {
            String(tag.unicodeScalars.dropLast($0)).nonEmpty
        }
    }

    static func isMark(_ sign: Unicode.Scalar) -> Bool { sign == "." || sign == "_" || sign == "-" }
}
