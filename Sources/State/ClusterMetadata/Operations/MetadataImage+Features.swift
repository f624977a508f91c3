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

    /// The value of ``groupName`` in a cluster at this level.
    package var groupFeature: Int16 { self >= .consumerProtocol ? Self.groupVersion : 0 }
    package var shareFeature: Int16 { self >= .shareGroups ? Self.shareVersion : 0 }
    package var streamsFeature: Int16 { self >= .streamsGroups ? Self.streamsVersion : 0 }

    /// The features that follow from this level. Setup scripts for Kafka 4.1 enable share groups with `share.version=1`, so UpdateFeatures
    /// accepts that too.
    fileprivate func derivedFeatures(transactions: Int16) -> [String: Int16] {
        [Self.transactionName: transactions, Self.groupName: groupFeature, Self.shareName: shareFeature, Self.streamsName: streamsFeature]
    }
}

extension MetadataImage {
    /// The highest level that all nodes support, if it is above the cluster's.
    package var nextFeatureLevel: FeatureLevel? {
        guard let newest = nodes.values.map(\.features.upperBound).min(), newest > featureLevel,
            nodes.values.allSatisfy({ $0.features.contains(newest) })
        else { return nil }
        return newest
    }

    /// Why a node that supports these levels cannot join the cluster; nil if it can.
    package func objection(to node: NodeID, knowing features: ClosedRange<FeatureLevel>) -> String? {
        featureObjection(to: node, knowing: features.lowerBound, features.upperBound, at: featureLevel)
    }

    /// Decides an UpdateFeatures request. The controller raises the level automatically, so there is rarely anything to do.
    /// - Returns: an error, or nil if the cluster has the level or will have it.
    package func updateFeature(_ name: String, to level: FeatureLevel) -> MetadataDecision<OperationError?> {
        let refuse = { (message: String) in MetadataDecision<OperationError?>([], OperationError(.invalidFeatureLevel, message)) }
        let transactions = transactionShards == nil ? 0 : FeatureLevel.transactionVersion
        if let current = featureLevel.derivedFeatures(transactions: transactions)[name] {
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
