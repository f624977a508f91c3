public import Environment
public import Replication

extension FeatureLevel {
    /// By which name Kafka's tools know the cluster's feature level.
    public static let name = "martlet.version"
    /// By which clients learn how transactions go.
    public static let transactionName = "transaction.version"
    /// Partitions and groups join transactions by themselves, and each transaction has an epoch of its own (KIP-890). Clients that know less go the older way.
    public static let transactionVersion: Int16 = 2
}

extension MetadataImage {
    /// The newest level that every node knows, if that is beyond the cluster's.
    public var nextFeatureLevel: Int16? {
        guard let newest = nodes.values.map(\.features.upperBound).min(), newest > featureLevel,
            nodes.values.allSatisfy({ $0.features.contains(newest) })
        else { return nil }
        return newest
    }

    /// Why a node of some release cannot be part of the cluster; nil if it can.
    public func objection(to node: NodeID, knowing features: ClosedRange<Int16>) -> String? {
        featureObjection(to: node, knowing: features.lowerBound, features.upperBound, at: featureLevel)
    }

    /// Decides on an operator's wish for a feature level. The controller raises it by itself, so that there is seldom anything left to do.
    /// - Returns: why it cannot be; nil if it is so, or will be.
    public func updateFeature(_ name: String, to level: Int16) -> MetadataDecision<OperationError?> {
        func refuse(_ message: String) -> MetadataDecision<OperationError?> {
            MetadataDecision([], OperationError(.invalidFeatureLevel, message))
        }
        guard name != FeatureLevel.transactionName else {
            let current = transactionShards == nil ? 0 : FeatureLevel.transactionVersion
            return level == current
                ? MetadataDecision([], nil) : refuse("\(name) is \(current), which follows from \(FeatureLevel.name) \(featureLevel)")
        }
        guard name == FeatureLevel.name else {
            return refuse("there is no feature '\(name)'; the features are \(FeatureLevel.name) and \(FeatureLevel.transactionName)")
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
