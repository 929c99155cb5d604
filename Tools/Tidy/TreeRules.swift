import Foundation

/// The rules for the tree as a whole: formats, documents, what lies at the top.
enum TreeRules {
    /// What may lie at the top of the repository, besides dot-files.
    static let top: Set<String> = [
        "Package.swift", "Sources", "Tests", "Benchmarks", "Tools", "docs", "README.md",
    ]

    /// Names at the top that do not belong there. `names` are those that git tracks.
    static func topLevel(_ names: Set<String>) -> [Finding] {
        names.filter { !top.contains($0) && !$0.hasPrefix(".") }.sorted().map {
            Finding(path: $0, line: 1, message: "does not belong at the top of the repository")
        }
    }

    /// Every `XFormat.swift` has a page in docs/formats and a golden file. `paths` is the tree.
    static func formats(_ paths: [String]) -> [Finding] {
        paths.filter { $0.hasPrefix("Sources/") && $0.hasSuffix("Format.swift") }.flatMap { path in
            var findings: [Finding] = []
            let parts = path.split(separator: "/")
            let target = parts.dropFirst().prefix(2).joined(separator: "/")
            let stem = String(parts.last?.dropLast("Format.swift".count) ?? "")
            let pages = paths.filter { $0.hasPrefix("docs/formats/") }.map(key)
            if !pages.contains(where: { $0.contains(key(stem)) }) {
                findings.append(
                    Finding(
                        path: path, line: 1,
                        message: "this format has no page in docs/formats that bears its name"))
            }
            if !paths.contains(where: { $0.hasPrefix("Tests/\(target)Tests/Golden/") }) {
                findings.append(
                    Finding(
                        path: path, line: 1,
                        message: "this format has no golden file in Tests/\(target)Tests/Golden"))
            }
            return findings
        }
    }

    /// Imports from a later group of `Sources`. No row of the import table can allow them.
    static func layers(_ files: [SourceFile]) -> [Finding] {
        var findings: [Finding] = []
        var layers: [String: Int] = [:]
        for file in files {
            guard let group = file.group, let target = file.target else { continue }
            layers[target] = House.groups.firstIndex(of: group)
            if layers[target] == nil {
                findings.append(
                    Finding(path: file.path, line: 1, message: "lies in none of \(House.groups)"))
            }
        }
        for file in files {
            guard let target = file.target, let own = layers[target] else { continue }
            for (index, line) in file.code.enumerated() where line.contains("import") {
                guard let module = CodeRules.importedModule(line), let other = layers[module],
                    other > own, House.upwardImports[target] != module
                else { continue }
                let message = "\(House.groups[own]) may not import \(module): pass in what it needs"
                findings.append(Finding(path: file.path, line: index + 1, message: message))
            }
        }
        return findings
    }

    /// Modules that a row of the import table names and no file of its target imports: a table with
    /// slack holds nobody back.
    static func slack(_ files: [SourceFile]) -> [Finding] {
        var imported: [String: Set<String>] = [:]
        for file in files {
            guard let target = file.target else { continue }
            imported[target, default: []].formUnion(file.code.compactMap(CodeRules.importedModule))
        }
        return House.imports.keys.sorted().flatMap { target -> [Finding] in
            guard let allowed = House.imports[target], let used = imported[target] else {
                return []
            }
            return allowed.subtracting(used).sorted().map {
                Finding(
                    path: "Tools/Tidy/House.swift", line: 1,
                    message: "\(target)'s row names \($0), which none of its files imports")
            }
        }
    }

    /// The last commit before the rule for subjects.
    static let subjectsSince = "46bc526"

    /// A subject fits into one line of a log.
    static func subjects(_ subjects: [String]) -> [Finding] {
        subjects.filter { $0.count > 72 }.map {
            Finding(
                path: "git log", line: 1,
                message: "\($0.count) characters; the subject of a commit has at most 72: \($0)")
        }
    }

    private static func key(_ text: String) -> String {
        text.lowercased().filter { $0.isLetter || $0.isNumber }
    }

    /// One title a document, no link to a file that is not there, and no dates: what happened when
    /// stands in the changelog and in git.
    static func document(
        path: String, text: String, exists: (String) -> Bool
    ) -> [Finding] {
        var findings: [Finding] = []
        var titles = 0
        var isInFence = false
        for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false)
            .enumerated()
        {
            if line.hasPrefix("```") { isInFence.toggle() }
            if isInFence { continue }
            if line.hasPrefix("# ") { titles += 1 }
            if path.contains("docs/") || path == "README.md", !path.hasSuffix("CHANGELOG.md"),
                hasDate(line)
            {
                findings.append(
                    Finding(
                        path: path, line: index + 1,
                        message: "a date: documents say what is, not since when"))
            }
            for link in links(in: line) {
                let file = String(link.split(separator: "#", omittingEmptySubsequences: false)[0])
                if file.isEmpty || file.contains("://") || file.hasPrefix("mailto:") { continue }
                let folder = path.split(separator: "/").dropLast().joined(separator: "/")
                if !exists(resolve(file, from: folder)) {
                    findings.append(
                        Finding(path: path, line: index + 1, message: "dead link to \(file)"))
                }
            }
        }
        if titles != 1 {
            findings.append(
                Finding(path: path, line: 1, message: "\(titles) titles; a document has one"))
        }
        return findings
    }

    private static let months: Set<Substring> = [
        "January", "February", "March", "April", "May", "June", "July", "August", "September",
        "October", "November", "December",
    ]

    /// Whether a line names a date outside of code.
    private static func hasDate(_ line: Substring) -> Bool {
        guard line.contains(where: \.isNumber) else { return false }
        let parts = line.split(separator: "`", omittingEmptySubsequences: false)
        let text = stride(from: 0, to: parts.count, by: 2).map { parts[$0] }.joined(separator: " ")
        return text.contains(/\b20\d\d-\d\d-\d\d\b/)
            || text.contains(/\b[A-Z][a-z]{2,8}( \d{1,2},)? 20\d\d\b/)
            || text.matches(of: /\b\d{1,2} ([A-Z][a-z]+)/).contains { months.contains($0.1) }
    }

    private static func links(in line: Substring) -> [String] {
        var found: [String] = []
        var rest = line
        while let open = rest.range(of: "](") {
            rest = rest[open.upperBound...]
            guard let close = rest.firstIndex(of: ")") else { break }
            found.append(String(rest[..<close].split(separator: " ").first ?? ""))
            rest = rest[close...]
        }
        return found
    }

    private static func resolve(_ link: String, from folder: String) -> String {
        var parts = folder.split(separator: "/").map(String.init)
        for part in link.split(separator: "/") {
            if part == ".." {
                if !parts.isEmpty { parts.removeLast() }
            } else if part != "." {
                parts.append(String(part))
            }
        }
        return parts.joined(separator: "/")
    }
}
