package import Environment

// When the controller raises the feature level by itself.

extension MetadataImage {
    /// The metadata keeps the ``rollbackDeadline`` like a setting of a node that cannot exist, which the last release stores and ignores.
    private static let deadlineHolder = NodeID(-3)
    private static let deadlineName = "rollback-deadline"
    private static let deadlineSlack: Duration = .seconds(3600)

    /// Until when the level stays although all nodes support a higher one; nil if no node was ever upgraded.
    package var rollbackDeadline: WallTime? {
        brokerConfigs[Self.deadlineHolder]?[Self.deadlineName].flatMap { Int64($0) }.map { WallTime(milliseconds: $0) }
    }

    /// What a node logs with its registration if it brings a newer release into the cluster, by an upgrade or by joining.
    ///
    /// The node does this itself, because the controller may still run the last release.
    /// - Parameter window: how long a rollback stays possible after the last such node.
    package func rollbackWindow(for record: NodeRecord, of window: Duration, at now: WallTime) -> [MetadataCommand] {
        let newest = record.features.upperBound
        let isChanged = nodes[record.id].map { $0.features.upperBound < newest && !$0.isPlaceholder } ?? true
        guard window > .zero, isChanged, nodes.values.contains(where: { $0.features.upperBound < newest && !$0.isPlaceholder }) else {
            return []
        }
        return [Self.setRollbackDeadline(to: max(now.milliseconds + window.milliseconds, rollbackDeadline?.milliseconds ?? .min))]
    }

    /// What the controller logs so that the deadline does not depend on the clock of a node that has just started. It shortens a deadline
    /// that is too far ahead, and renews it while the releases differ.
    /// - Parameter now: the cluster's confirmed time.
    package func rollbackDeadlineRepair(of window: Duration, at now: WallTime) -> [MetadataCommand] {
        guard let deadline = rollbackDeadline, nodes.values.contains(where: { $0.features.upperBound > featureLevel }) else { return [] }
        let wanted = now.milliseconds + window.milliseconds
        let slack = Self.deadlineSlack.milliseconds
        let isWrong = deadline.milliseconds > wanted + slack || nextFeatureLevel == nil && deadline.milliseconds < wanted - slack
        return isWrong ? [Self.setRollbackDeadline(to: wanted)] : []
    }

    private static func setRollbackDeadline(to milliseconds: Int64) -> MetadataCommand {
        .setBrokerConfigs(node: deadlineHolder, [ConfigUpdate(name: deadlineName, value: "\(milliseconds)")])
    }

    /// The ``nextFeatureLevel``, unless a rollback must still be possible.
    /// - Parameter now: nil if the cluster's time is in doubt.
    package func dueFeatureLevel(at now: WallTime?) -> FeatureLevel? {
        guard let deadline = rollbackDeadline else { return nextFeatureLevel }
        return now.map { $0.milliseconds >= deadline.milliseconds } == true ? nextFeatureLevel : nil
    }

    /// Raises the feature level to the due one, and in any case to the lowest at which the controller's release serves. That step waits
    /// for no other node, because one may be gone for good. The host has waited for the running nodes of an older release to stop.
    ///
    /// A new cluster leaves the first level, and so does one of release 0.1.0. The controller of that one has restarted with its data.
    /// - Parameter isFirstStart: whether the controller has started with an empty data directory.
    package func featureLevelRaise(toAtLeast lowest: FeatureLevel, at now: WallTime?, isFirstStart: Bool) -> [MetadataCommand] {
        let level = max(lowest, dueFeatureLevel(at: now) ?? lowest)
        guard level > featureLevel else { return [] }
        let isNew = featureLevel == .first && level >= .balancing && (isFirstStart || nextGroup == .firstPartition)
        return [.raiseFeatureLevel(level)] + (isNew ? [.placement(.healByDefault)] : [])
    }
}

extension NodeRecord {
    /// Whether the first controller has registered this founder, which has yet to report its addresses and feature levels.
    package var isPlaceholder: Bool { endpoints.isEmpty && features.upperBound == .first }
}
