import Foundation
import PackagePlugin

/// Builds every file below a target's folder `Web` into the target, as `EmbeddedFile.encoded`.
///
/// SwiftPM's own `embedInCode` needs a list of files, refuses two of the same name, and writes
/// array literals, which compile slowly.
@main
struct EmbedWebClient: BuildToolPlugin {
    func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
        let folder = target.directoryURL.appending(path: "Web")
        let paths = try FileManager.default.subpathsOfDirectory(atPath: folder.path)
            .filter { Self.isServed($0, in: folder) }.sorted()
        let script = context.package.directoryURL.appending(path: "Tools/lib/web-client.sh")
        let output = context.pluginWorkDirectoryURL.appending(path: "Encoded.swift")
        // The paths are arguments too, so that the command runs again when a file is removed.
        return [
            .buildCommand(
                displayName: "Embedding the web files of \(target.name)",
                executable: URL(filePath: "/bin/sh"),
                arguments: [script.path, output.path, folder.path] + paths,
                inputFiles: [script] + paths.map { folder.appending(path: $0) },
                outputFiles: [output])
        ]
    }

    /// Leaves out folders, hidden files and the backups of editors.
    private static func isServed(_ path: String, in folder: URL) -> Bool {
        let isHidden = path.split(separator: "/").contains { $0.hasPrefix(".") }
        let values = try? folder.appending(path: path).resourceValues(forKeys: [.isRegularFileKey])
        return !isHidden && !path.hasSuffix("~") && values?.isRegularFile == true
    }
}
