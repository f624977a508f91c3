import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator

/// Finds out which offsets without a topic id belong to deleted topics, and has the core's group coordinator shards remove them.
///
/// A topic may have been created again under the same name. Offsets that were committed after that must stay.
final class DeletedTopicFinder {
    /// Weak, because the gateway owns the shards, which own their performer.
    private weak var gateway: GatewayCore?

    init(_ gateway: GatewayCore) { self.gateway = gateway }

    /// Asks the controller which of these topics were deleted, for one shard.
    func find(among topics: Set<String>, at time: WallTime, for shard: GroupShard) {
        askController(about: topics, at: time) { [weak shard] ends in
            // After a failure, the shard asks again with its next scan for expired offsets.
            guard let ends else { return }
            shard?.submit { groups, decision in groups.offsets.cleaner.topicsDeleted(ends, &decision) }
        }
    }

    /// The metadata reports deleted topics. This node may learn of that late, after consumers have committed offsets to their successors.
    func topicsDeleted(_ topics: Set<String>, _ image: MetadataImage) {
        guard let gateway else { return }
        let now = gateway.runtime.environment.clock.wallTime
        let recreated = topics.filter { image.topics[$0] != nil }
        removeOffsets(of: recreated, image.ends(ofDeleted: recreated, at: now), at: now)
        let others = topics.subtracting(recreated)
        guard gateway.coordinators.all.contains(where: { $0.logic.offsets.cleaner.mayHaveOffsets(ofAny: others) }) else { return }
        // The controller may already know of new topics with these names.
        askController(about: others, at: now) { [weak self] ends in self?.removeOffsets(of: others, ends ?? [:], at: now) }
    }

    /// - Parameter done: gets the time up to which offsets belong to each deleted topic; nil if the request failed.
    private func askController(about topics: Set<String>, at time: WallTime, done: @escaping ([String: WallTime]?) -> Void) {
        gateway?.controllerClient.perform { image in
            MetadataDecision([], image.ends(ofDeleted: topics, at: time))
        } done: { result in
            if case .success(let ends) = result { done(ends) } else { done(nil) }
        }
    }

    /// - Parameter ends: a topic without an entry loses all offsets up to `now`. An old offset on a new topic would make consumers skip
    ///   records.
    private func removeOffsets(of topics: Set<String>, _ ends: [String: WallTime], at now: WallTime) {
        let ends = Dictionary(topics.map { ($0, ends[$0] ?? now) }, uniquingKeysWith: { $1 })
        for shard in gateway?.coordinators.all ?? [] {
            shard.submit { groups, decision in groups.offsets.cleaner.topicsDeleted(ends, &decision) }
        }
    }
}
