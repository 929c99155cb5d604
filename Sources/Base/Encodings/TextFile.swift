import Foundation

/// A small file that a person has written: settings, a passphrase, a token.
package enum TextFile {
    /// Why a file cannot be read, with the remedy.
    package struct Fault: Error, CustomStringConvertible {
        /// One sentence that begins with the file's path.
        package let description: String
    }

    /// Its text, which is UTF-8 unless a byte order mark says otherwise.
    package static func read(_ path: String) throws(Fault) -> String {
        var encoding = String.Encoding.utf8
        if let text = try? String(contentsOfFile: path, usedEncoding: &encoding) { return text }
        var isDirectory: ObjCBool = false
        let files = FileManager.default
        let cause =
            !files.fileExists(atPath: path, isDirectory: &isDirectory)
            ? ": there is no such file"
            : isDirectory.boolValue
                ? " is a directory; name the file in it"
                : files.isReadableFile(atPath: path)
                    ? " is not UTF-8; save it as UTF-8" : " cannot be read; let this user read it"
        throw Fault(description: path + cause)
    }
}
