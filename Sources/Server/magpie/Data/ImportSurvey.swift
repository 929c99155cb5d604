import ChatImport
import Foundation
import MagpieServer

/// What an export holds, from a first reading that changes nothing.
struct ImportSurvey {
    private(set) var people: [Person] = []
    private(set) var conversations: [(title: String, messages: Int)] = []
    private(set) var messageCount = 0
    private(set) var omissions: ImportOmissions
    /// People who wrote in a group and are no longer its members, once for each group.
    private var formerCount = 0
    /// The conversations whose present members are all bots, channels or closed accounts.
    private(set) var unattended: [(title: String, members: [String])] = []
    private var fileCount = 0

    init(_ export: Export, listsOmissions: Bool) throws {
        omissions = ImportOmissions(isListing: listsOmissions)
        var active: Set<String> = []
        var progress = Progress()
        try export.read { item in
            switch item {
            case .person(let person):
                people.append(person)
                if person.isActive { active.insert(person.key) }
            case .conversation(let conversation):
                conversations.append((conversation.title, 0))
                formerCount += conversation.former.count
                let present = conversation.members.filter { !conversation.former.contains($0) }
                if active.isDisjoint(with: present) {
                    unattended.append((conversation.title, present))
                }
            case .omitted(let omission):
                omissions.add(omission.reason, at: omission.place, text: omission.text)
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

    /// Who will leave, as a sentence; nothing if nobody will.
    var departures: [String] {
        guard formerCount > 0 else { return [] }
        return [
            "\(counted(formerCount, "former member")) will leave a group after their last message."
        ]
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

    func show(owners: [String: String]) {
        print("\nConversations:")
        for (title, count) in conversations {
            print("  \(title): \(counted(count, "message"))".escaped)
        }
        print("\nAuthors:")
        for person in people {
            let owner = owners[person.key].map { ", as \($0)" } ?? ""
            print("  \(column(person.name, 30))\(person.key)\(owner)".escaped)
        }
        omissions.show()
    }
}
