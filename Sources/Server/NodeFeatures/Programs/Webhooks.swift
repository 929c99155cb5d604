import ChatEngine
import ChatModel
package import NodeCore
import Session

/// Takes the messages of incoming webhooks to the log, under a rate of their own.
package final class Webhooks: WebhookPort {
    private let shards: Shards
    private let quotas: Quotas

    package init(shards: Shards, quotas: Quotas) { (self.shards, self.quotas) = (shards, quotas) }

    func admit(_ text: String, answer: @escaping Answer<AdmittedWebhook>) {
        guard let secret = ProgramSecret(text) else { return shards.refuse(answer, .noWebhook) }
        var identity = Identity(program: secret.user, device: secret.device, nowMs: shards.wallMs)
        identity.confirmed = .slots([])
        let user = identity.user
        shards.read(shards.fresh(user), for: .unproven, answer) { [quotas, identity] queries in
            guard try queries.device(user, identity.device) != nil,
                case .webhook(let origin) = try queries.account(user).kind,
                try queries.isMember(user, of: origin.group)
            else { throw ServiceError.noWebhook }
            if let refusal = quotas.webhookRefusal(user)
                ?? quotas.work.refusal(of: .user(user), taking: WorkShares.change)
            {
                throw refusal
            }
            return AdmittedWebhook(identity: identity, group: origin.group)
        }
    }

    func post(
        _ content: MessageContent, cid: ClientMessageID, by webhook: AdmittedWebhook,
        answer: @escaping Answer<Void>
    ) {
        let author = Author(user: webhook.identity.user, cid: cid)
        let command = Command.message(in: webhook.group, peer: nil, by: author, .send(content))
        shards.propose(command, orRefuse: answer) { _ in answer(.success(())) }
    }
}
