import Bytes
import ChatEngine
package import ChatModel
package import Session

/// How a node knows that a device may still ask. An HTTP request has just proven it. A socket
/// proved it long ago, so each of its questions needs a lease or a look at fresh rows.
extension Shards {
    /// Throws if a socket's device was signed out. The rows must be fresh for the user's slot.
    package func requireSignedIn(_ identity: Identity, _ queries: Queries) throws {
        guard identity.confirmed == nil, identity.device != Identity.noDevice else { return }
        guard identity.key == key.generation,
            try queries.isSignedIn(identity.user, identity.device)
        else { throw ServiceError.signedOut }
    }

    /// Whether the asker is signed in to an open account, as far as that is known without the rows.
    package func isKnownSignedIn(_ identity: Identity) -> Bool {
        (identity.confirmed != nil
            || isLeased(identity.user.slot) && identity.key == key.generation)
            && !leases.wasClosed(identity.user)
    }

    /// Whether this node's copy of a slot's accounts, and its key, need no read barrier.
    package func isLeased(_ slot: Slot) -> Bool {
        if isAlone { return true }
        let (shard, nowMs) = (shard(of: slot), monotonicMs)
        let (holds, isRenewalDue) = leases.check(shard, nowMs: nowMs)
        if isRenewalDue, let slots = map.slots(of: shard, .accounts) {
            confirm(.of([slots.lowerBound]), renewingKey: true) { [leases] error in
                if error == nil { leases.renew(shard, from: nowMs) }
            }
        }
        // A child does not inherit the lease, which may have been renewed behind the split.
        return holds && self.shard(of: slot) == shard
    }

    /// Runs `job` once no node trusts accounts, or the key, as they were before now.
    package func afterLeases(_ job: @escaping @Sendable () -> Void) {
        #if PlantedBugs
            if PlantedBug.skipLeaseWait.isOn { return job() }
        #endif
        if isAlone { job() } else { rollCall.hold(then: job) }
    }
}
