import Encodings

extension ConfigurationError {
    /// The text of a file that a setting names.
    static func text(of path: String) throws(ConfigurationError) -> String {
        do { return try TextFile.read(path) } catch { throw ConfigurationError(error.description) }
    }
}
