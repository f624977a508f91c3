import ClusterMetadata
import Environment
package import KafkaClient
import KafkaMessages
import KafkaProtocol

/// A cluster's feature level, and what keeps it from rising.
struct FeatureLevels: Equatable, Sendable {
    var current: Int
    /// The highest level of each registered node, including those that are down.
    var supported: [Int32: Int] = [:]
    /// When the level rises by itself; nil if it does so at once, or cannot.
    var risesAt: WallTime?

    /// - Parameter facts: a node's settings.
    /// - Returns: nil for a server that reports no feature level.
    init?(facts: [String: String]) {
        guard let level = facts["cluster.feature.level"].flatMap({ Int($0) }) else { return nil }
        current = level
        // NODE@OLDEST-NEWEST,...
        for part in (facts["cluster.feature.levels"] ?? "").split(separator: ",") {
            let numbers = part.split { $0 == "@" || $0 == "-" }.compactMap { Int32($0) }
            if numbers.count == 3 { supported[numbers[0]] = Int(numbers[2]) }
        }
        risesAt = facts["cluster.feature.level.rises.ms"].flatMap { Int64($0) }.map { WallTime(milliseconds: $0) }
    }

    var highest: Int { supported.values.max() ?? current }

    /// The nodes that keep the level below ``highest``.
    var behind: [Int32] { supported.filter { $0.value < highest }.keys.sorted() }

    /// When the level rises; nil if it is the highest.
    var outlook: String? {
        guard highest > current else { return nil }
        guard behind.isEmpty else {
            return "it rises to \(highest) after these nodes are upgraded and run without feature-level-max: \(UpgradeRun.list(behind))"
        }
        guard let risesAt else { return "it is about to rise to \(highest), which ends the possibility of a rollback" }
        return "it rises to \(highest) at \(risesAt.text("%FT%TZ")), or with `martlet cluster upgrade --finalize`. "
            + "Until then the nodes can be rolled back"
    }
}

/// Checks and raises a cluster's feature level, for `martlet cluster upgrade`.
package struct FeatureLevelRise {
    private let client: KafkaClient

    package init(_ client: KafkaClient) { self.client = client }

    /// Reads them from the controller, because another node's metadata may lag.
    func levels() async throws(KafkaClientError) -> FeatureLevels? {
        try await client.retrying { () async throws(KafkaClientError) in
            let view = try await client.cluster()
            guard let node = view.controller ?? view.brokers.first?.id else { return nil }
            return FeatureLevels(facts: try await client.nodeFacts(node))
        }
    }

    /// Throws if nodes of this release could not join the cluster.
    package func requireRollingUpgrade() async throws(KafkaClientError) {
        guard let level = try await levels()?.current, level < FeatureLevel.known.lowerBound.rawValue else { return }
        throw .invalid(
            "no node was restarted: the cluster has feature level \(level), and a rolling upgrade to this release needs "
                + "\(FeatureLevel.known.lowerBound). Either \(FeatureLevel.waysFromOlderReleases), with that release's `martlet`")
    }

    /// Raises the level to the highest that the nodes support.
    /// - Returns: what has happened.
    package func finalize(isDryRun: Bool) async throws(KafkaClientError) -> String {
        guard let levels = try await levels() else { throw .invalid("the cluster reports no feature level") }
        guard levels.highest > levels.current else {
            guard levels.current < FeatureLevel.known.upperBound.rawValue else {
                return "the feature level is \(levels.current), the highest that the nodes support"
            }
            throw .invalid(
                "the feature level stays at \(levels.current), because no node supports \(FeatureLevel.known.upperBound). "
                    + "Upgrade the nodes, or remove their feature-level-max")
        }
        guard levels.behind.isEmpty else {
            throw .invalid(
                "the feature level stays at \(levels.current), because these nodes do not support \(levels.highest): "
                    + "\(UpgradeRun.list(levels.behind)). Upgrade them, or remove their feature-level-max")
        }
        let change = "from \(levels.current) to \(levels.highest)"
        guard !isDryRun else { return "the feature level would rise \(change)" }
        var update = UpdateFeaturesRequest.FeatureUpdateKey()
        update.feature = FeatureLevel.name
        update.maxVersionLevel = Int16(clamping: levels.highest)
        let request = UpdateFeaturesRequest.with { $0.featureUpdates = [update] }
        try await client.retrying { () async throws(KafkaClientError) in
            let response = try await client.send(request, to: .controller)
            let outcomes = [(response.errorCode, response.errorMessage)] + response.results.map { ($0.errorCode, $0.errorMessage) }
            if let (code, message) = outcomes.first(where: { !$0.0.isNone }) {
                throw .refused(code, about: "the feature level", detail: message)
            }
        }
        return "the feature level has risen \(change): nodes can no longer be downgraded to a release that does not support it"
    }
}
