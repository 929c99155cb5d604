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

extension DecidedBatch {
    /// Answers those who wait on this node, given a result for each command of the batch.
    package func answer(with results: [CommandResult]) {
        answer { waiter, place in
            if case .refused(.slotMoved) = results[place] { return false }
            ChatWaiter(returned: waiter).answer(.success(results[place]))
            return true
        }
    }
}

extension RemoteCommand {
    func answer(_ result: Result<CommandResult, ServiceError>) {
        ChatWaiter(returned: finish()).answer(result)
    }
}
