import Archive
import Foundation
import Fuzz
import TestSupport
import Testing

@testable import ChatImport

/// All that an export yields.
struct Imported {
    let export: Export
    private(set) var people: [String: Person] = [:]
    private(set) var conversations: [Conversation] = []
    private(set) var messages: [Message] = []
    private(set) var omissions: [Omission] = []

    var reasons: [String] { omissions.map(\.reason) }
    var texts: [String] { messages.map(\.text) }
    var authors: [String?] { messages.map { people[$0.author]?.name } }
    /// In UTC, as `2024-03-15T11:00:00Z`.
    var times: [String] {
        messages.map { Date(timeIntervalSince1970: Double($0.atMs / 1000)).formatted(.iso8601) }
    }

    init(_ export: Export) throws {
        self.export = export
        // So every export of the tests also shows that a transcript loses nothing.
        let transcript = Transcript(export, spool: Spool(memoryLimit: 500))
        var (read, replayed) = ([Item](), [Item]())
        _ = try transcript.record {
            read.append($0)
            switch $0 {
            case .person(let person): people[person.key] = person
            case .conversation(let conversation): conversations.append(conversation)
            case .message(let message): messages.append(message)
            case .omitted(let omission): omissions.append(omission)
            }
        }
        try transcript.replay { replayed.append($0) }
        read.removeAll {
            switch $0 {
            case .person, .omitted: true
            case .conversation, .message: false
            }
        }
        #expect(replayed == read)
    }

    init(bytes: [UInt8], name: String = "export", zone: String = "UTC", order: DateOrder? = nil)
        throws
    {
        let zone = TimeZone(identifier: zone) ?? .gmt
        try self.init(Export(file: MemoryFile(name, bytes), timeZone: zone, dateOrder: order))
    }

    init(_ text: String, name: String = "export", zone: String = "UTC", order: DateOrder? = nil)
        throws
    {
        try self.init(bytes: Array(text.utf8), name: name, zone: zone, order: order)
    }

    init(zip files: [String: String], name: String = "export.zip") throws {
        try self.init(bytes: Self.zip(files), name: name)
    }

    static func zip(_ files: [String: String]) -> [UInt8] {
        var stream = ZipStream()
        let entries = files.flatMap { name, text in
            stream.begin(name: name, atMs: 0) + stream.add(Array(text.utf8)) + stream.end()
        }
        return entries + stream.finish()
    }

    func contents(of file: ChatImport.Attachment) throws -> String {
        let reader = try export.open(file)
        var bytes: [UInt8] = []
        while let piece = try reader.next() { bytes += piece }
        return String(decoding: bytes, as: UTF8.self)
    }
}

/// The sentences of the error that `body` throws.
func complaint(_ body: () throws -> Imported) -> String {
    do {
        _ = try body()
        return ""
    } catch {
        return (error as? ImportError)?.description ?? ""
    }
}
