import ChatImport
import Foundation
import MagpieServer

/// What an export holds, from a first reading that changes nothing.
struct ImportSurvey {
    private(set) var people: [Person] = []
    private(set) var conversations: [(title: String, messages: Int)] = []
    private(set) var messageCount = 0
    private(set) var omissions = Omissions()
    private var fileCount = 0

    init(_ export: Export) throws {
        var progress = Progress()
        try export.read { item in
            switch item {
            case .person(let person): people.append(person)
            case .conversation(let conversation): conversations.append((conversation.title, 0))
            case .omitted(let omission): omissions.add(omission.reason, at: omission.place)
            case .message(let message):
                (messageCount, fileCount) = (messageCount + 1, fileCount + message.files.count)
                conversations[conversations.count - 1].messages += 1
                progress.show { _ in "reading: \(counted(messageCount, "message"))" }
            }
        }
    }

    var summary: String {
        [
            counted(conversations.count, "conversation"), counted(people.count, "author"),
            counted(messageCount, "message"), counted(fileCount, "file"),
        ].joined(separator: ", ")
    }

    /// The user names of `AUTHOR=USER` pairs, by the keys of the authors.
    func owners(_ pairs: [String]) throws -> [String: String] {
        func plain(_ name: some StringProtocol) -> String {
            name.trimmingCharacters(in: .whitespaces).lowercased()
        }
        var owners: [String: String] = [:]
        for pair in pairs {
            let cut = pair.lastIndex(of: "=") ?? pair.startIndex
            let author = plain(pair[..<cut])
            let found = people.filter {
                [$0.name, $0.username ?? "", $0.key].map(plain).contains(author)
            }
            guard found.count == 1 else {
                throw CommandFailure(
                    "--as: \(found.isEmpty ? "no" : "more than one") author is called "
                        + "\(pair[..<cut]); --dry-run lists their names and keys")
            }
            owners[found[0].key] = plain(pair[cut...].dropFirst())
        }
        return owners
    }

    func show() {
        print("\nConversations:")
        for (title, count) in conversations {
            print("  \(title): \(counted(count, "message"))".escaped)
        }
        print("\nAuthors:")
        for person in people { print("  \(column(person.name, 30))\(person.key)".escaped) }
        omissions.show()
    }
}

/// What does not come, by reason.
struct Omissions {
    private var all: [String: (count: Int, places: [String])] = [:]

    mutating func add(_ reason: String, at place: String) {
        all[reason, default: (0, [])].count += 1
        if all[reason]?.places.count ?? 0 < 3 { all[reason]?.places.append(place) }
    }

    func show() {
        print(all.isEmpty ? "\nNothing is left out." : "\nLeft out:")
        for (reason, found) in all.sorted(by: {
            ($1.value.count, $0.key) < ($0.value.count, $1.key)
        }) {
            print("  \(found.count) × \(reason)".escaped)
            for place in found.places { print("      \(place)".escaped) }
            if found.count > found.places.count { print("      …") }
        }
    }
}
