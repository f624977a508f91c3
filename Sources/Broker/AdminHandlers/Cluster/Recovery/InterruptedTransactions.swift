import ClusterMetadata
import Environment
import Gateway
import PeerCalls
import Replication

/// Has the transaction coordinators abort the open transactions whose records or offsets an unclean election may lose.
struct InterruptedTransactions {
    let runtime: CoreRuntime
    let liveCluster: LiveCluster
    let peerClient: any PeerClient
    /// Called when no further request is sent, so that the transactions which begin afterwards are left alone.
    let done: (_ areAborted: Bool) -> Void

    private static let retry: Duration = .milliseconds(250)
    private static let timeout: Duration = .seconds(2)
    /// A shard that has no leader for longer has usually lost its majority too. Its own recovery then fences all its producers.
    private static let patience: Duration = .seconds(5)
    /// The participants that all requests in flight may name together.
    private static let namedMax = 100_000

    /// - Parameter recovered: the Raft groups of the election.
    func abort(in recovered: [RaftGroupID], _ image: MetadataImage) {
        guard let shards = image.transactionShards?.groups else { return done(true) }
        let participants = recovered.filter { $0 != .metadata && !shards.contains($0) }
        guard !participants.isEmpty else { return done(true) }
        ask(shards[...], about: participants, failed: [], until: runtime.now + Self.patience)
    }

    /// Asks all shards at once, unless the list of participants is very long. It then starts over with those that have failed.
    private func ask(_ shards: ArraySlice<RaftGroupID>, about participants: [RaftGroupID], failed: [RaftGroupID], until deadline: Instant) {
        guard !shards.isEmpty else { return askAgain(failed, about: participants, until: deadline) }
        let asked = shards.prefix(max(1, Self.namedMax / participants.count))
        let failures = Collector<[RaftGroupID]>(count: asked.count) { failures in
            ask(shards.dropFirst(asked.count), about: participants, failed: failed + failures.joined(), until: deadline)
        }
        for (position, shard) in asked.enumerated() { send(participants, to: shard) { failures.set(position, $0 ? [] : [shard]) } }
    }

    private func send(_ participants: [RaftGroupID], to shard: RaftGroupID, done: @escaping (_ isConfirmed: Bool) -> Void) {
        guard let leader = liveCluster.leader(of: shard)?.node else { return done(false) }
        runtime.ask(for: Self.timeout) {
            peerClient.send(AbortTransactionsCall(shard: shard, participants: participants), to: leader, done: $0)
        } done: {
            done(($0 ?? nil) ?? false)
        }
    }

    private func askAgain(_ shards: [RaftGroupID], about participants: [RaftGroupID], until deadline: Instant) {
        guard !shards.isEmpty else { return done(true) }
        guard runtime.now < deadline else {
            runtime.environment.log(
                .warning,
                "\(shards.count) transaction coordinator shards did not respond after an unclean election, so their open transactions may "
                    + "commit without the lost records: restart the transactional producers")
            return done(false)
        }
        _ = runtime.setTimer(at: runtime.now + Self.retry) { ask(shards[...], about: participants, failed: [], until: deadline) }
    }
}
