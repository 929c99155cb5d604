import ChatImport
import Foundation
import MagpieServer

/// What an export holds, from a first reading that changes nothing.
struct ImportSurvey {
    /// A conversation, and how much was said in it.
    struct Extent {
        let source: Conversation
        var messages: Int = 0
        var firstAtMs: UInt64 = 0
        /// The keys of its first messages, by which an earlier import of it is recognised.
        var firstKeys: [String] = []
        /// The times of the messages with which somebody's stay begins or ends, by their places.
        var timesMs: [Int: UInt64] = [:]
    }

    private(set) var people: [Person] = []
    /// The keys of the people whom the export knows, and who are in none of its conversations.
    private(set) var bystanders: [String] = []
    private(set) var conversations: [Extent] = []
    /// The time of each author's earliest message, by their keys.
    private(set) var firstAtMs: [String: UInt64] = [:]
    private(set) var messageCount = 0
    private(set) var omissions: ImportOmissions
    /// People who wrote in a group and are no longer its members, once for each group.
    private var formerCount = 0
    private var fileCount = 0

    /// - Parameter read: goes through the export, as ``Export/read(_:)`` does.
    init(listsOmissions: Bool, read: ((Item) throws -> Void) throws -> [String]) throws {
        omissions = ImportOmissions(isListing: listsOmissions)
        var edges: Set<Int> = []
        var progress = Progress()
        bystanders = try read { item in
            switch item {
            case .person(let person): people.append(person)
            case .conversation(let conversation):
                conversations.append(Extent(source: conversation))
                formerCount += conversation.former.count { conversation.stays[$0] != [] }
                edges = Set(
                    conversation.stays.values.joined().flatMap {
                        [$0.lowerBound, $0.upperBound - 1]
                    })
            case .omitted(let omission):
                omissions.add(omission.reason, at: omission.place, text: omission.text)
            case .message(let message):
                (messageCount, fileCount) = (messageCount + 1, fileCount + message.files.count)
                conversations[conversations.count - 1].messages += 1
                firstAtMs[message.author] = min(firstAtMs[message.author] ?? .max, message.atMs)
                if message.place == 0 {
                    conversations[conversations.count - 1].firstAtMs = message.atMs
                }
                if message.place < 50 {
                    conversations[conversations.count - 1].firstKeys.append(message.key)
                }
                if edges.contains(message.place) {
                    conversations[conversations.count - 1].timesMs[message.place] = message.atMs
                }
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

    /// Who will leave, as a sentence; nothing if nobody will.
    var departures: [String] {
        guard formerCount > 0 else { return [] }
        return [
            "\(counted(formerCount, "former member")) will leave a group after their last message."
        ]
    }

    /// Whether the export can show that somebody from an earlier one is gone.
    var showsDepartures: Bool {
        conversations.lazy.map(\.source).contains {
            $0.isListed || !$0.stays.isEmpty || !$0.departed.isEmpty || !$0.departedNames.isEmpty
        }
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

    func show(owners: [String: String], rights: ImportRights, openness: ImportOpenness) {
        print("\nConversations:")
        for one in conversations {
            print("  \(one.source.title): \(counted(one.messages, "message"))".escaped)
        }
        print("\nAuthors:")
        for person in people {
            let owner = owners[person.key].map { ", as \($0)" } ?? ""
            print("  \(column(person.name, 30))\(person.key)\(owner)".escaped)
        }
        print("\nWho will read what:")
        for one in conversations {
            print("  \(one.source.title), \(openness.kind(of: one.source)):".escaped)
            for line in rights.readers(one) { print(line.escaped) }
        }
        omissions.show()
    }
}
