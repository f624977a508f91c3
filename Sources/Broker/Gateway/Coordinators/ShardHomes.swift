import ClusterMetadata
import Environment
import Synchronization

/// The node that lists each transaction shard for Java, whoever leads it. Any thread.
///
/// Java's `listTransactions` joins the responses of all nodes and keeps duplicates. If leaders listed their shards, an election between
/// two responses would either repeat a shard or omit it. A shard's *home* is one of its voters, and no election, pause or drain changes it.
/// While clients may not know the home, the shard's leader lists it too.
final class ShardHomes: Sendable {
    /// The voters of the shards, with nil for one that a client's list of brokers may lack.
    private typealias Homes = [NodeID?]

    private struct State {
        var current: Homes = []
        /// The nodes notice a change at different moments, so the former homes still count for a while.
        var former: [(homes: Homes, until: Instant)] = []
    }

    private let state = Mutex(State())

    /// Call it with each heartbeat, and before a listing.
    /// - Parameter isListed: whether all nodes advertise this one to Java.
    func observe(_ image: MetadataImage, at now: Instant, isListed: (NodeID) -> Bool) {
        let voters: [NodeID] = image.transactionShards?.replicas ?? []
        let homes: Homes = voters.map { isListed($0) ? $0 : nil }
        state.withLock { state in
            state.former.removeAll { $0.until <= now }
            guard homes != state.current else { return }
            state.former.append((homes: state.current, until: now + PeerTiming.electionMax))
            state.current = homes
        }
    }

    func contains(_ node: NodeID) -> Bool { state.withLock { $0.current.contains(node) } }

    /// The shard's present and recent homes. Nil stands for its leader.
    func listers(of shard: RaftGroupID) -> [NodeID?] {
        let all: [Homes] = state.withLock { state in state.former.map { $0.homes } + [state.current] }
        return all.map { (homes: Homes) -> NodeID? in homes.isEmpty ? nil : homes[Int(shard.rawValue % UInt64(homes.count))] }
    }
}
