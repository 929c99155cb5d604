/// Why an archive or one of its entries cannot be read.
package enum ZipError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The directory at the end is missing, or data ends early.
    case truncated
    /// The directory contradicts itself, or the archive is one of several parts.
    case damagedDirectory
    /// The entry needs a password.
    case encrypted(name: String)
    /// The entry is neither stored nor deflated.
    case unknownMethod(name: String, method: UInt16)
    /// The entry's bytes do not match its size or checksum.
    case damaged(name: String)

    /// What is wrong and what to do, for people.
    package var description: String {
        switch self {
        case .truncated:
            "The ZIP archive is incomplete: its end is missing. Download or copy it again."
        case .damagedDirectory:
            "The ZIP archive is damaged, or is one of several parts. Download or copy it again, "
                + "or unpack it and use the folder."
        case .encrypted(let name):
            "\(name) in the ZIP archive has a password. Unpack the archive and use the folder."
        case .unknownMethod(let name, let method):
            "\(name) in the ZIP archive is compressed with method \(method), not with deflate. "
                + "Unpack the archive and use the folder."
        case .damaged(let name):
            "\(name) in the ZIP archive is damaged. Download or copy the archive again."
        }
    }
}
