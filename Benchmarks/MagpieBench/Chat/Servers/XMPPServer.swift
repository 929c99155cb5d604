import Foundation
import NIOCore

/// ejabberd or Prosody, with its archive in a database.
final class XMPPServer: ChatServer {
    /// Where in the database the stanzas are.
    struct Archive {
        let database: XMPPDatabase
        let table: String
        let column: String
    }

    private let process: ChildProcess
    private let setting: ChatSetting
    private let archive: Archive

    var processes: [ChildProcess] { [process, archive.database.process].compactMap { $0 } }

    /// Returns when the first person can sign in.
    init(_ program: String, _ arguments: [String], archive: Archive, _ setting: ChatSetting) throws
    {
        self.setting = setting
        self.archive = archive
        let process = try ChildProcess.server(
            program, arguments, log: "\(setting.directory)/server.log")
        self.process = process
        var failure = ""
        let isReady = Pause.until(60) {
            do {
                _ = try Control.ask(port: setting.port, on: setting.loop) {
                    XMPPLink(person: 0, scene: Scene(kind: .idle, people: 1), report: $0)
                } _: { _, answer in
                    answer(.success(ByteBuffer()))
                }
                return true
            } catch {
                failure = "\(error)"
                return !process.isRunning
            }
        }
        guard isReady, process.isRunning else {
            let words = process.lastWords
            process.stop()
            throw EngineError("\(program) is not ready (\(failure)): \(words)")
        }
    }

    func makeLink(
        _ index: Int, attempt: Int, on loop: any EventLoop, report: @escaping (LinkEvent) -> Void
    ) -> Link {
        let scene = setting.scene
        let person = index % scene.people
        let seats = scene.kind == .group ? ["\(XMPPLink.everybody)/user\(person)"] : []
        let link = XMPPLink(person: person, scene: scene, seats: seats, report: report)
        link.connect(port: setting.port, on: loop)
        return link
    }

    func makeLink(
        for client: DayClient, attempt: Int, on loop: any EventLoop,
        report: @escaping (LinkEvent) -> Void
    ) -> Link {
        let link = XMPPDayLink(client, scene: setting.scene, attempt: attempt, report: report)
        link.connect(port: setting.port, on: loop)
        return link
    }

    func archived(last: UInt64) throws -> [UInt8] {
        let numbers = try archive.database.messageNumbers(
            table: archive.table, column: archive.column)
        // The sender and the receiver each have an archive; a room has one for all.
        return try Self.count(numbers, last: last) { setting.scene.isDirect($0) ? 2 : 1 }
    }

    /// 1 for each message with exactly `copies` rows, 0 with fewer, and 2 with more.
    static func count(_ numbers: [String], last: UInt64, copies: (UInt64) -> Int) throws -> [UInt8]
    {
        var rows = [Int](repeating: 0, count: Int(last) + 1)
        for digits in numbers {
            guard let number = UInt64(hexDigits: digits.utf8), number <= last else {
                throw EngineError("a message that nobody sent: \(digits)")
            }
            rows[Int(number)] += 1
        }
        return zip(rows, 0...).map { UInt8(1 + ($0 - copies($1)).signum()) }
    }

    /// Not SIGTERM: the data is thrown away, and taking leave of a full room takes long.
    func stop() {
        process.kill()
        archive.database.stop()
    }
}
