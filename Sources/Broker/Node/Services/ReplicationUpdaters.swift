import ClusterMetadata
import Environment
import Replication

/// Passes the ranks that follow from the nodes' settings to a core's ``LeaderChoice``.
final class LeaderRankUpdater: CoreService {
    private let replication: ReplicationCore

    init(_ context: CoreContext) {
        replication = context.replication
        if let image = context.imageAtStart { apply(image) }
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        if delta.nodesChanged || delta.brokersConfigured { apply(image) }
    }

    private func apply(_ image: MetadataImage) {
        LeaderChoice(replication).adopt(configured: image.nodes.mapValues { image.leaderRank(of: $0.id) })
    }
}

/// Passes the replication throttles and the catch-up rate to a core's ``CatchUpThrottle``.
final class ThrottleUpdater: CoreService {
    private let context: CoreContext
    private let throttled: (sent: ByteDebt, fetched: ByteDebt)

    init(_ context: CoreContext, throttled: (sent: ByteDebt, fetched: ByteDebt)) {
        self.context = context
        self.throttled = throttled
        apply(context.imageAtStart ?? MetadataImage())
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        let keys = [TopicConfigs.leaderThrottledReplicas, TopicConfigs.followerThrottledReplicas]
        let hasNewReplicas = delta.created.contains { new in keys.contains { image.topics[new.name]?.configs[$0.name] != nil } }
        let hasNewMoves = delta.homesChanged || !delta.moved.isEmpty
        if delta.brokersConfigured || !delta.topicsConfigured.isEmpty || hasNewReplicas || hasNewMoves { apply(image) }
    }

    private func apply(_ image: MetadataImage) {
        let throttle = context.replication.throttle
        let settings = context.configuration.brokerSettings(in: image)
        let leaders = groups(listedIn: TopicConfigs.leaderThrottledReplicas, image)
        let followers = groups(listedIn: TopicConfigs.followerThrottledReplicas, image)
        throttle.bytesPerSecond =
            settings.explicit(BrokerConfigs.catchUpRate) ?? Int64(context.configuration.limits.snapshots.bytesPerSecond)
        throttle.leader = settings.explicit(BrokerConfigs.leaderThrottledRate).map {
            .init(groups: leaders.here, rate: $0, debt: throttled.sent)
        }
        throttle.follower = settings.explicit(BrokerConfigs.followerThrottledRate).map {
            .init(groups: followers.here, rate: $0, debt: throttled.fetched)
        }
        throttle.throttledGroups = leaders.anywhere.union(followers.here)
    }

    /// The partitions that a list of `PARTITION:NODE` or `*` names for this node, and for any node.
    private func groups(listedIn key: TopicKey<[String]>, _ image: MetadataImage) -> (here: Set<RaftGroupID>, anywhere: Set<RaftGroupID>) {
        var here: Set<RaftGroupID> = []
        var anywhere: Set<RaftGroupID> = []
        for topic in image.topics.values {
            for replica in key.value(in: topic.configs) {
                if replica == "*" { here.formUnion(topic.partitions.map(\.group)) }
                let numbers = replica.split(separator: ":").compactMap { Int($0) }
                guard numbers.count == 2, topic.partitions.indices.contains(numbers[0]) else { continue }
                anywhere.insert(topic.partitions[numbers[0]].group)
                if numbers[1] == context.nodeID.rawValue { here.insert(topic.partitions[numbers[0]].group) }
            }
        }
        // Kafka's tool leaves its throttle behind unless it is run again with --verify. That must not hold up healing.
        let healed = image.placement.homes.keys
        return (here.subtracting(healed), anywhere.union(here).subtracting(healed))
    }
}
