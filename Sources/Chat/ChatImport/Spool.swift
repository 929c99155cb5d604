import Bytes
import ChatText
import Foundation
import Platform

/// Messages that wait for their turn: in memory, and beyond `memoryLimit` in a temporary file that
/// has no name and that only this user could open.
final class Spool {
    private let memoryLimit: Int
    private var file: (any File)?
    private var written: UInt64 = 0
    private var tail = ByteWriter()

    init(memoryLimit: Int = 16 << 20) {
        self.memoryLimit = memoryLimit
    }

    /// Where the next message will begin.
    var end: UInt64 { written + UInt64(tail.count) }

    /// Returns the message's place.
    func append(_ message: Message) throws -> Range<UInt64> {
        let start = end
        write(message)
        if tail.count > memoryLimit { try spill() }
        return start..<end
    }

    func message(at place: Range<UInt64>) throws -> Message {
        try ImportError.reading("the temporary file") {
            try ByteReader.readAll(bytes(at: place), read)
        }
    }

    /// The messages of consecutive places.
    func messages(at places: Range<UInt64>) throws -> [Message] {
        try ImportError.reading("the temporary file") {
            var messages: [Message] = []
            try ByteReader.readAll(bytes(at: places)) { reader in
                while reader.remaining > 0 { messages.append(try read(&reader)) }
            }
            return messages
        }
    }

    private func bytes(at place: Range<UInt64>) throws -> [UInt8] {
        let (stored, held) = (place.clamped(to: 0..<written), place.clamped(to: written..<end))
        let start = stored.isEmpty ? nil : try file?.read(stored.count, at: stored.lowerBound)
        if held.isEmpty { return start ?? [] }
        return (start ?? [])
            + tail.bytes.dropFirst(Int(held.lowerBound - written)).prefix(held.count)
    }

    func removeAll() {
        (file, written) = (nil, 0)
        tail.removeAll()
    }

    private func spill() throws {
        do {
            if file == nil {
                let path = NSTemporaryDirectory() + "/magpie-import-\(UUID())"
                file = try LinuxFileSystem().open(path, .create)
                try LinuxFileSystem().unlink(path)
            }
            try file?.write(tail.bytes, at: written)
        } catch {
            throw ImportError(
                "Cannot sort the messages in a temporary file: \(error). Set TMPDIR to a folder "
                    + "with room for the export's text.")
        }
        written += UInt64(tail.count)
        tail.removeAll()
    }

    private func write(_ message: Message) {
        for text in [message.key, message.author, message.text, message.replyTo ?? ""] {
            tail.write(text: text)
        }
        for number in [message.atMs, message.editedAtMs ?? 0] { tail.write(varint: number) }
        for flag in [message.isPinned, message.isBroadcast] { tail.write(flag: flag) }
        tail.write(varint: UInt64(message.files.count))
        for file in message.files {
            for text in [file.name, file.type, file.path] { tail.write(text: text) }
            tail.write(varint: file.size)
            for pixels in [file.width, file.height] { tail.write(fixed: pixels ?? 0) }
        }
        tail.write(varint: UInt64(message.reactions.count))
        for reaction in message.reactions {
            tail.write(text: reaction.emoji)
            tail.write(varint: UInt64(reaction.by.count))
            for person in reaction.by { tail.write(text: person) }
        }
        tail.write(varint: UInt64(message.mentionPlaces.count))
        for mention in message.mentionPlaces {
            tail.write(text: mention.person)
            for number in [mention.name.lowerBound, mention.name.count] {
                tail.write(fixed: UInt32(clamping: number))
            }
        }
        tail.write(flag: message.isFarewell)
        tail.write(varint: UInt64(message.place))
    }

    private func read(_ reader: inout ByteReader) throws -> Message {
        let texts = try (0..<4).map { _ in try reader.readText() }
        let (atMs, editedAtMs) = (try reader.readVarint(), try reader.readVarint())
        var message = Message(
            key: texts[0], author: texts[1], atMs: atMs,
            editedAtMs: editedAtMs == 0 ? nil : editedAtMs, text: texts[2],
            replyTo: texts[3].nonEmpty, isPinned: try reader.readFlag(),
            isBroadcast: try reader.readFlag())
        for _ in 0..<(try reader.readVarint()) {
            let texts = try (0..<3).map { _ in try reader.readText() }
            let size = try reader.readVarint()
            let pixels = try (0..<2).map { _ in try reader.readFixed(UInt32.self) }
            var file = Attachment(name: texts[0], type: texts[1], size: size, path: texts[2])
            if !pixels.contains(0) { (file.width, file.height) = (pixels[0], pixels[1]) }
            message.files.append(file)
        }
        for _ in 0..<(try reader.readVarint()) {
            let emoji = try reader.readText()
            let people = try (0..<reader.readVarint()).map { _ in try reader.readText() }
            message.reactions.append(Reaction(emoji: emoji, by: people))
        }
        for _ in 0..<(try reader.readVarint()) {
            let (person, start) = (try reader.readText(), Int(try reader.readFixed(UInt32.self)))
            let end = start + Int(try reader.readFixed(UInt32.self))
            message.mentionPlaces.append(Mention(person: person, name: start..<end))
        }
        message.isFarewell = try reader.readFlag()
        message.place = Int(clamping: try reader.readVarint())
        return message
    }
}
