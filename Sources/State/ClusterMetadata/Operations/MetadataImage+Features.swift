package import Environment

extension FeatureLevel {
    /// The feature name under which Kafka's tools see the cluster's feature level.
    package static let name = "martlet.version"
    /// The feature from which clients learn which transaction protocol to use.
    package static let transactionName = "transaction.version"
    /// KIP-890: partitions and groups join transactions implicitly, and each transaction has its own epoch. Older clients still use the
    /// earlier protocol.
    package static let transactionVersion: Int16 = 2
    /// The feature that says whether the cluster has the consumer group protocol (KIP-848).
    package static let groupName = "group.version"
    package static let groupVersion: Int16 = 1
    /// The feature that says whether the cluster has share groups: 1 with KIP-932, and 2 with dead-letter topics (KIP-1191).
    package static let shareName = "share.version"
    package static let shareVersion: Int16 = 2
    /// The feature that says whether the cluster has streams groups (KIP-1071).
    package static let streamsName = "streams.version"
    package static let streamsVersion: Int16 = 1
    fileprivate static let allNames = "\(name), \(groupName), \(shareName), \(streamsName) and \(transactionName)"

    /// Kafka's features, which are always on. Setup scripts for Kafka 4.1 enable share groups with `share.version=1`, so UpdateFeatures
    /// accepts that too.
    package static let kafkaFeatures: KeyValuePairs<String, Int16> = [
        transactionName: transactionVersion, groupName: groupVersion, shareName: shareVersion, streamsName: streamsVersion,
    ]
}

extension MetadataImage {
    /// The highest level that all nodes support, if it is above the cluster's.
    package var nextFeatureLevel: FeatureLevel? {
        guard let newest = nodes.values.map(\.features.upperBound).min(), newest > featureLevel,
            nodes.values.allSatisfy({ $0.features.contains(newest) })
        else { return nil }
        return newest
    }

    /// Why a node that supports these levels cannot join the cluster; nil if it can. It can wait for a lower level to rise.
    package func objection(to node: NodeID, knowing features: ClosedRange<FeatureLevel>) -> String? {
        guard featureLevel > features.upperBound else { return nil }
        return featureObjection(to: node, knowing: features.lowerBound, features.upperBound, at: featureLevel)
    }

    /// Decides an UpdateFeatures request, which raises the level before the ``rollbackDeadline``.
    /// - Returns: an error, or nil if the cluster has the level or will have it.
    package func updateFeature(_ name: String, to level: FeatureLevel) -> MetadataDecision<OperationError?> {
        let refuse = { (message: String) in MetadataDecision<OperationError?>([], OperationError(.invalidFeatureLevel, message)) }
        if let current = FeatureLevel.kafkaFeatures.first(where: { $0.key == name })?.value {
            return level.rawValue == current || (name == FeatureLevel.shareName && level.rawValue == 1 && current > 1)
                ? MetadataDecision([], nil) : refuse("\(name) is \(current), which follows from \(FeatureLevel.name) \(featureLevel)")
        }
        guard name == FeatureLevel.name else {
            // As in Kafka, an unknown feature has level 0.
            return level.rawValue == 0
                ? MetadataDecision([], nil) : refuse("there is no feature '\(name)'; the features are \(FeatureLevel.allNames)")
        }
        guard level != featureLevel else { return MetadataDecision([], nil) }
        guard level > featureLevel else {
            return refuse("\(name) is \(featureLevel) and cannot be downgraded: stored data may depend on it")
        }
        let lacking = nodesInOrder.filter { !$0.features.contains(level) }.map { "\($0.id)" }
        guard lacking.isEmpty else {
            return refuse("node \(lacking.joined(separator: ", ")) does not support \(name) \(level): upgrade it")
        }
        return MetadataDecision([.raiseFeatureLevel(level)], nil)
    }
}
