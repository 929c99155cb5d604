import Foundation

/// Takes one server through the table, at one scale.
final class WidthRun {
    /// What one sample of a row took.
    struct Cost {
        let microseconds: Double
        let bytes: Double
    }

    private typealias Call = () throws -> [WidthClient.Answer]

    /// Frames that a preparation has under way.
    private static let framesAtOnce: Int = 200
    /// Below this share of a core, beyond its idle share, a server counts as resting.
    private static let restingShare: Double = 0.03
    /// The protocol lets a mark wait for a second, in which the server seems to rest.
    private static let gatheringMs: Int = 1_100
    /// A node flushes at most four seconds after a burst has ended.
    private static let lullMs: Int = 4_500

    private(set) var costs: [String: Cost] = [:]
    /// The rows that have no figure although they were wanted, each with the reason.
    private(set) var refusals: [String] = []
    private let programs: WidthPrograms
    private let client: WidthClient
    private let values: WidthValues
    private let scale: Int
    /// The share of a core that idling takes, by ``idleKey``.
    private var idleShares: [[Int]: Double] = [:]

    /// The last row was not timed, so nobody has waited for the work that it left behind.
    private var isPrepared: Bool = false

    init(_ programs: WidthPrograms, port: Int, scale: Int, bodies: MessageBodies) {
        (self.programs, self.scale, client) = (programs, scale, WidthClient(port: port))
        values = WidthValues(bodies: bodies, scale: scale)
        values.lists = [
            "scratch": [programs.scratch], "data": [programs.scratch + "/data"],
            "url": ["http://127.0.0.1:\(port)"], "port": (port..<port + 36).map { "\($0)" },
        ]
    }

    func perform(_ table: WidthTable, wanted: (String) -> Bool, progress: (String) -> Void) throws {
        defer { programs.stop(byKill: true) }
        func isWanted(_ row: WidthRow) -> Bool { row.role == .timed && wanted(row.title) }
        for (place, paragraph) in table.paragraphs.enumerated() {
            let end = place == 0 ? paragraph.count - 1 : paragraph.lastIndex(where: isWanted)
            guard let end else { continue }
            try programs.start()
            values.lists["operator"] = Files.lines(programs.scratch + "/data/operator-token")
                .map(String.init)
            let shared = values.lists
            defer {
                client.close()
                programs.stopGuests()
                if place > 0 { values.lists = shared }
            }
            for (index, row) in paragraph[...end].enumerated() {
                if row.role == .timed, !isWanted(row), row.isReading, row.keeps.isEmpty { continue }
                if row.role == .timed { progress(row.title) }
                do {
                    if isWanted(row) {
                        costs[row.title] = try measure(row)
                    } else {
                        try prepare(row)
                    }
                } catch  where row.role == .timed {
                    if isWanted(row) || !row.isReading { refusals.append("\(row.title): \(error)") }
                } catch {
                    guard place > 0 else { throw EngineError("\(row.text): \(error)") }
                    let lost = paragraph[index...].filter(isWanted).map(\.title)
                    refusals.append("\(lost.joined(separator: "; ")): \(row.text): \(error)")
                    break
                }
            }
        }
    }

    private func prepare(_ row: WidthRow) throws {
        isPrepared = true
        func attempt() throws {
            try keep(row, from: try calls(row, atOnce: Self.framesAtOnce).flatMap { try $0() })
        }
        if row.role == .waiting, Pause.until(60, { (try? attempt()) != nil }) { return }
        try attempt()
    }

    private func measure(_ row: WidthRow) throws -> Cost {
        let calls = try calls(row, atOnce: 1)
        if row.isReading, calls.count > 1 { _ = try calls[0]() }
        let idle = idleShare()
        rest(idle, windowMs: isPrepared ? 100 : 15)
        isPrepared = false
        let (seconds, bytes, start) = (programs.seconds, client.traffic.bytes, Meter.now())
        let answers = try calls.flatMap { try $0() }
        if row.isGathered { Pause.milliseconds(Self.gatheringMs) }
        rest(idle)
        let used = programs.seconds - seconds - idle * Double(Meter.now() - start) / 1e9
        let (moved, samples) = (client.traffic.bytes - bytes, Double(row.counts(at: scale).samples))
        try keep(row, from: answers)
        return Cost(microseconds: max(used, 0) * 1e6 / samples, bytes: Double(moved) / samples)
    }

    /// The calls of a row. Their variables are filled in, and their sockets are open.
    private func calls(_ row: WidthRow, atOnce: Int) throws -> [Call] {
        let (client, count) = (client, row.counts(at: scale).calls)
        if case .frame(let token, let kind, let body) = row.action, kind != "auth" {
            return try stride(from: 0, to: count, by: atOnce).map { first in
                let frames = try (first..<min(first + atOnce, count)).map {
                    (token: try values.fill(token, call: $0), body: try values.fill(body, call: $0))
                }
                for frame in frames { try client.connect(frame.token) }
                return { try client.ask(kind, frames) }
            }
        }
        return try (0..<count).map { try call(row.action, number: $0) }
    }

    private func call(_ action: WidthRow.Action, number: Int) throws -> Call {
        let (client, programs) = (client, programs)
        func fill(_ text: String) throws -> String { try values.fill(text, call: number) }
        switch action {
        case .request(let token, let method, let target, let headers, let body):
            let (token, target, body) = (try fill(token), try fill(target), try fill(body))
            let headers = try headers.map(fill)
            return {
                [try client.request(method, target, token: token, headers: headers, body: body)]
            }
        case .frame(_, _, let auth):
            let auth = try fill(auth)
            return { [try client.visit(auth)] }
        case .marks(let token, let pauseMs):
            let (token, conversation) = (try fill(token), try fill("$conversation"))
            let message = try fill(#"{"conversation":"$conversation","cid":"$cid","text":"$text"}"#)
            try client.connect(token)
            return {
                let sent = try client.ask("send", [(token, message)])
                guard let pauseMs else {
                    Pause.milliseconds(Self.gatheringMs)
                    return sent
                }
                let seq = try Self.values(at: "sent.seq", in: sent[0])[0]
                try client.mark(seq, in: conversation, writer: token, pauseMs: pauseMs)
                return sent
            }
        case .command(let words, let awaited):
            let words = try words.map(fill)
            return {
                let line = try programs.run(words, awaited: awaited, traffic: client.traffic)
                return [WidthClient.Answer(body: line)]
            }
        case .pause:
            return {
                Pause.milliseconds(Self.lullMs)
                return []
            }
        case .kill, .stop:
            return {
                client.close()
                programs.stop(byKill: action == .kill)
                return []
            }
        }
    }

    private func keep(_ row: WidthRow, from answers: [WidthClient.Answer]) throws {
        for (name, path) in row.keeps {
            values.lists[name] = try answers.flatMap { try Self.values(at: path, in: $0) }
        }
    }

    /// An answer that lacks what a row keeps has not done what the row is about.
    private static func values(at path: String, in answer: WidthClient.Answer) throws -> [String] {
        let json: Any? =
            answer.body.isEmpty
            ? answer.location.map { ["location": $0] }
            : try? JSONSerialization.jsonObject(with: answer.body)
        let found = json.map { WidthValues.values(at: path, in: $0) } ?? []
        guard found.isEmpty else { return found }
        let words = String(decoding: answer.body.prefix(400), as: UTF8.self)
        throw EngineError("the answer has no \(path): \(words)")
    }

    /// An open socket, or a further process, may change what idling takes.
    private var idleKey: [Int] { [programs.running.count, client.hasSockets ? 1 : 0] }

    /// The lesser of two seconds, since one of them may hold work that was put off.
    private func idleShare() -> Double {
        if programs.running.isEmpty { return 0 }
        if let share = idleShares[idleKey] { return share }
        rest(Self.restingShare, windowMs: 200)
        let share = min(self.share(duringMs: 1_000), self.share(duringMs: 1_000))
        idleShares[idleKey] = share
        return share
    }

    /// Waits until the server has done the work that was left behind, for at most a minute.
    private func rest(_ idle: Double, windowMs: Int = 15) {
        var window = windowMs
        let end = Meter.now() + 60_000_000_000
        // Long work has pauses, as for a sync, which a short window would take for its end.
        while share(duringMs: window) > idle + Self.restingShare, Meter.now() < end {
            window = max(windowMs, min(2 * window, 200))
        }
    }

    private func share(duringMs milliseconds: Int) -> Double {
        let (seconds, start) = (programs.seconds, Meter.now())
        Pause.milliseconds(milliseconds)
        return (programs.seconds - seconds) / (Double(Meter.now() - start) / 1e9)
    }
}
