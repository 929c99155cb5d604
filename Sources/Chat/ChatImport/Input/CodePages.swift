import Archive
import ChatText
import Foundation

/// Finds files in an archive that Windows wrote in the code page of its language.
///
/// Such an archive does not say which page it is, and guessing from a few short names goes wrong.
/// But an export names the files and folders that it wants. So each wanted name is written in every
/// page and read back as the archive's names are, and only an exact match counts.
struct CodePages: Sendable {
    /// Russian, Japanese, Chinese, Korean, Thai, Greek, Turkish, Hebrew, Baltic and other European.
    private static let pages = [866, 932, 936, 950, 949, 874, 737, 857, 862, 775, 852, 850]

    /// The names of the archive's files and folders; none if all are UTF-8.
    private var parts: Set<String> = []

    init(of entries: [ZipEntry]) {
        guard entries.contains(where: \.isNameGuessed) else { return }
        parts = Set(entries.lazy.flatMap(\.name.pathParts))
    }

    /// Whether the archive has names that are not UTF-8.
    var areInUse: Bool { !parts.isEmpty }

    /// The other names under which the archive may list a path. Parts that it has stay as they are.
    func spellings(of path: String) -> [String] {
        guard areInUse, !path.unicodeScalars.allSatisfy(\.isASCII) else { return [] }
        return Self.pages.compactMap { page in
            let wanted = path.parts(separatedBy: "/")
            let found = wanted.compactMap {
                $0.isEmpty || parts.contains($0) ? $0 : Self.misread($0, in: page)
            }
            return found.count == wanted.count ? found.joined(separator: "/") : nil
        }
    }

    /// Nil if the page lacks one of the characters, or the system lacks the page.
    private static func misread(_ name: String, in page: Int) -> String? {
        let converter = iconv_open("CP\(page)", "UTF-8")
        guard Int(bitPattern: converter) != -1 else { return nil }
        defer { iconv_close(converter) }
        var input = Array(name.precomposedStringWithCanonicalMapping.utf8CString.dropLast())
        var output = [CChar](repeating: 0, count: input.count)
        var (unread, room) = (input.count, output.count)
        let result = input.withUnsafeMutableBufferPointer { input in
            output.withUnsafeMutableBufferPointer { output in
                var (source, target) = (input.baseAddress, output.baseAddress)
                return iconv(converter, &source, &unread, &target, &room)
            }
        }
        guard result == 0 else { return nil }
        return ZipEntry.name(spelled: output.dropLast(room).map { UInt8(bitPattern: $0) })
    }
}
