package import ChatModel
package import ShardStore

/// Waits for the result of one of the chat's commands.
package struct ChatWaiter: CommandWaiter {
    fileprivate let answer: Answer<CommandResult>

    package init(_ answer: @escaping Answer<CommandResult>) { self.answer = answer }

    fileprivate init(returned waiter: any CommandWaiter) {
        guard let waiter = waiter as? ChatWaiter else {
            preconditionFailure("a node submits all commands with a ChatWaiter")
        }
        self = waiter
    }

    /// Answers with the store's error.
    package func fail(_ error: ServiceError) { answer(.failure(error)) }
}

/// Those who wait on this node for the commands of one entry, with the results.
package struct Answers: Sendable {
    private var waiters: [(waiter: ChatWaiter, place: Int)] = []
    private let results: [CommandResult]

    /// Takes the waiters, given a result for each command of the batch. A command whose slot has
    /// moved is routed again at once.
    package init(to entry: DecidedBatch, _ results: [CommandResult]) {
        self.results = results
        entry.answer { waiter, place in
            if case .refused(.slotMoved) = results[place] { return false }
            waiters.append((ChatWaiter(returned: waiter), place))
            return true
        }
    }

    /// Answers them.
    package func give() {
        for (waiter, place) in waiters { waiter.answer(.success(results[place])) }
    }
}

extension RemoteCommand {
    func answer(_ result: Result<CommandResult, ServiceError>) {
        ChatWaiter(returned: finish()).answer(result)
    }
}
