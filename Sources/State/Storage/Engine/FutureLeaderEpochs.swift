package import Environment
import Raft
import Replication

/// Raises a partition's leader epoch when clients insist on one that it has never had. There is one instance per core.
///
/// That happens after an undeclared rollback of disks, and after a topic is recreated. Clients ignore metadata with a lower epoch than
/// they have seen, and would retry for ever. A client may also lie, so the new epoch is bounded, and it causes at most one election per
/// replica and node start.
package final class FutureLeaderEpochs {
    /// Passes a claim to the partition's leader on another node.
    package var forward: (_ epoch: Int32, RaftGroupID, _ leader: NodeID) -> Void = { _, _, _ in }
    private var claims: [RaftGroupID: (term: Term, since: Instant)] = [:]
    private var raised: Set<RaftGroupID> = []

    /// A replica that has only missed an election learns of it within this time.
    private static let patience: Duration = .seconds(2)
    /// A client that is stuck retries sooner than this.
    private static let claimAgeMax: Duration = .seconds(60)
    /// Other clients may know of this many later elections in the deleted partition.
    private static let recreationStep: UInt64 = 1000

    /// Examines the current leader epoch in a client's request.
    func note(_ epoch: Int32?, in partition: Partition) {
        let state = partition.state
        guard let epoch, epoch > state.leadership?.epoch ?? state.replica.term.leaderEpoch, let leader = state.leader else { return }
        let term = state.replica.term
        let now = state.environment.clock.now
        guard let claim = claims[state.group], claim.term == term, now - claim.since < Self.claimAgeMax else {
            claims[state.group] = (term, now)
            return
        }
        guard now - claim.since >= Self.patience else { return }
        claims[state.group] = nil
        if leader == state.replica.node {
            raise(above: epoch, in: partition)
        } else {
            forward(epoch, state.group, leader)
        }
    }

    /// Has no effect unless this replica leads in a lower epoch, and the claimed one can have existed.
    package func raise(above epoch: Int32, in partition: Partition) {
        let state = partition.state
        let floor = Term(afterLossAt: state.environment.clock.wallTime)
        guard !raised.contains(state.group), let leadership = state.leadership, epoch > leadership.epoch, epoch <= floor.leaderEpoch else {
            return
        }
        // A small step leaves room for the topic's next recreation.
        let term = partition.mayBeRolledBack ? floor : min(floor, Term(UInt64(epoch) + Self.recreationStep))
        // A leader that was replaced without noticing must not depose its successor.
        state.replica.confirmLeadership { [weak self] isConfirmed in
            guard isConfirmed, state.leadership === leadership, state.replica.renewLeadership(after: term) else { return }
            self?.raised.insert(state.group)
            let restoreAdvice =
                " If the cluster was restored from disk snapshots instead, its transactional producers are not fenced: stop all nodes, "
                + "and run `martlet cluster recover --execute --restored DATA_DIR` on each."
            state.environment.log(
                .warning,
                "\(state.name): a client knows leader epoch \(epoch), but the partition has only reached \(leadership.epoch), so the epoch "
                    + "is raised. That is expected if the topic was recreated.\(partition.mayBeRolledBack ? restoreAdvice : "")")
        }
    }

    func forget(_ group: RaftGroupID) {
        claims[group] = nil
        raised.remove(group)
    }
}
