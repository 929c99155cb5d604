extension LoadContext {
    /// ``Parallel/map(_:parallelism:_:)`` with a progress line that counts the items.
    func step<Item: Sendable, Value: Sendable>(
        _ label: String, _ items: some Collection<Item>, parallelism: Int,
        _ body: @escaping @Sendable (Item) async throws -> Value
    ) async throws -> [Value] {
        let progress = ProgressLine(label, total: items.count, self)
        let values = try await Parallel.map(Array(items), parallelism: parallelism) { item in
            let value = try await body(item)
            progress.advance()
            return value
        }
        progress.finish()
        return values
    }
}

/// Bounded parallelism over a list.
enum Parallel {
    /// Runs `body` on every item, at most `parallelism` at once; results in the items' order. The
    /// first failure ends it.
    static func map<Item: Sendable, Value: Sendable>(
        _ items: [Item], parallelism: Int,
        _ body: @escaping @Sendable (Item) async throws -> Value
    ) async throws -> [Value] {
        try await withThrowingTaskGroup(of: (Int, Value).self) { group in
            var results = [Value?](repeating: nil, count: items.count)
            var next = 0
            func add() {
                guard next < items.count else { return }
                let index = next
                next += 1
                group.addTask { (index, try await body(items[index])) }
            }
            for _ in 0..<max(1, parallelism) { add() }
            while let (index, value) = try await group.next() {
                results[index] = value
                add()
            }
            return results.compactMap { $0 }
        }
    }
}
