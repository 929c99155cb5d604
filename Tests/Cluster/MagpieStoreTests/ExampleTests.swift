import Foundation
import MagpieStore
import Testing

@Suite struct ExampleTests {
    @Test("The job queue of the manual is this code, and prints what the page says")
    func jobQueue() async throws {
        let path = temporaryPath()
        defer { try? FileManager.default.removeItem(atPath: path) }
        var printed = ""
        try await runJobQueue(in: path) { printed += $0 + "\n" }

        let file = URL(filePath: #filePath)
        let page = file.deletingLastPathComponent().appending(
            path: "../../../docs/engine/library.md")
        let blocks = try String(contentsOf: page, encoding: .utf8).components(separatedBy: "```")
        let place = try #require(blocks.firstIndex { $0.contains("struct JobQueue") })
        let shown = blocks[place].replacing("swift\nimport MagpieStore", with: "")
            .replacing("\"jobs\"", with: "path").filter { !$0.isWhitespace }
        let own = try String(contentsOf: file, encoding: .utf8).filter { !$0.isWhitespace }
        let isSame = own.hasSuffix("{" + shown + "}")
        #expect(isSame, "the page and runJobQueue must have the same code")
        #expect(blocks[place + 2] == "text\n" + printed)
    }
}

private func runJobQueue(in path: String, print: (String) -> Void) async throws {
    struct JobQueue: Sendable {
        let store: Store

        /// Gives the job the next number, and lists it under its owner.
        func add(_ job: String, for owner: String) async throws {
            try await store.async.transaction { transaction in
                let last = try transaction.get("counter".utf8) ?? []
                let next = last.reduce(UInt64(0)) { $0 << 8 | UInt64($1) } + 1
                let number = withUnsafeBytes(of: next.bigEndian, Array.init)
                transaction.put("counter".utf8, value: number)
                transaction.put(Array("job/".utf8) + number, value: "\(owner)/\(job)".utf8)
                transaction.put(Array("owner/\(owner)/".utf8) + number, value: [])
            }
        }

        /// Removes the oldest job. No two tasks get the same one.
        func take() async throws -> String? {
            try await store.async.transaction { transaction in
                guard let job = try transaction.rows(prefix: "job/".utf8).next() else { return nil }
                let owner = job.value.prefix { $0 != UInt8(ascii: "/") }
                transaction.delete(job.key)
                transaction.delete(Array("owner/".utf8) + owner + job.key.dropFirst(3))
                return String(decoding: job.value, as: UTF8.self)
            }
        }

        func count(for owner: String) throws -> Int {
            let index = try store.rows(prefix: "owner/\(owner)/".utf8)
            var count = 0
            while try index.next() != nil { count += 1 }
            return count
        }
    }

    let queue = JobQueue(store: try Store(directory: path))
    try await withThrowingDiscardingTaskGroup { group in
        for task in 0..<64 {
            group.addTask {
                let owner = task < 16 ? "ann" : "bob"
                for job in 0..<10 { try await queue.add("\(task).\(job)", for: owner) }
            }
        }
    }
    print("Ann has \(try queue.count(for: "ann")) jobs.")

    let done = try await withThrowingTaskGroup(of: [String].self) { group in
        for _ in 0..<64 {
            group.addTask {
                var jobs: [String] = []
                while let job = try await queue.take() { jobs.append(job) }
                return jobs
            }
        }
        return try await group.reduce([], +)
    }
    print("\(done.count) jobs were taken, \(Set(done).count) of them different.")
    print("Ann has \(try queue.count(for: "ann")) jobs.")
    await queue.store.async.close()
}
