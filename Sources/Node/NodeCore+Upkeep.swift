import ClusterMetadata
import Environment
import Storage

// What a core looks at from time to time, however little happens on it.

/// When a core looks next at what its partitions are to forget.
struct UpkeepSchedule {
    /// Files to be removed; they wait no longer than this.
    private var nextRound: Instant
    private var nextRetention: Instant
    private let retentionInterval: Duration

    private static let roundInterval: Duration = .seconds(10)
    /// As in Kafka, soon after a start: a node that is often restarted would never come to it.
    private static let firstRetention: Duration = .seconds(30)

    init(retentionInterval: Duration, at now: Instant) {
        self.retentionInterval = retentionInterval
        nextRound = now + Self.roundInterval
        nextRetention = now + min(Self.firstRetention, retentionInterval)
    }

    var next: Instant { min(nextRound, nextRetention) }

    struct Due {
        var isRound = false
        var isRetention = false
    }

    /// What is to be looked at now; nil if nothing is.
    mutating func takeDue(at now: Instant) -> Due? {
        guard now >= next else { return nil }
        var due = Due()
        if now >= nextRound { (due.isRound, nextRound) = (true, now + Self.roundInterval) }
        if now >= nextRetention { (due.isRetention, nextRetention) = (true, now + retentionInterval) }
        return due
    }
}

extension NodeCore {
    func keepUp(at now: Instant) {
        guard let due = upkeep.takeDue(at: now) else { return }
        let wall = node.environment.clock.wallTime
        if due.isRound { discardLeftovers(gateway.metadata) }
        // A full disk does not wait: what may go gives space to what is refused meanwhile.
        let isPressed = due.isRound && !replication.hasSpaceForRecords
        let expiration = producerExpiration
        var withFiles: [RaftGroupID] = []
        publishing.isNeeded = false
        for partition in engine.all {
            if due.isRetention || isPressed { partition.retain(at: wall, isPressed: isPressed) }
            if due.isRound { partition.expireProducers(silentFor: expiration) }
            if partition.hasArchive { archiving.isNeeded = true }
            if partition.settings.published != nil { publishing.isNeeded = true }
            if partition.hasFilesToRemove { withFiles.append(partition.group) }
        }
        if !withFiles.isEmpty { replication.checkpoint(withFiles, always: true) }
    }

    /// Checkpoints the metadata soon after users, tokens or ACLs have changed.
    /// - Returns: when it is to be called again.
    func checkpointAccessChanges(at now: Instant) -> Instant? {
        guard let controller = gateway.controller else { return nil }
        if controller.takeDueCheckpoint(at: now) { replication.checkpoint([RaftGroupID.metadata]) }
        return controller.checkpointDue
    }

    private var producerExpiration: Duration {
        node.configuration.brokerSettings(in: gateway.metadata)[BrokerConfigs.producerIDExpiration]
    }
}
