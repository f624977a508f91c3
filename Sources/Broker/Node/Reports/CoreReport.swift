import Algorithms
package import Environment
package import Gateway
package import GroupCoordinator
package import Replication
package import TransactionCoordinator

/// The metrics of one core.
package struct CoreReport: Sendable {
    package var connections: Int
    package var traffic: ClientTraffic
    package var requests: RequestMeter
    package var replication: ReplicationReport
    /// One report for each group coordinator shard that this core leads.
    package var groups: [GroupsReport]
    /// One entry for each transaction coordinator shard that this core leads.
    package var transactions: [(image: TransactionsImage, tally: TransactionTally)]
    package var selfRepair: SelfRepairCounts
    package var rebalanceJoins: DurationHistogram
    package var rebalanceSyncs: DurationHistogram
    var featureMetrics: [any Sendable]

    /// The ``FeatureObserver/metrics`` of this type; nil if no feature has reported them.
    package func metrics<Metrics>(_: Metrics.Type) -> Metrics? { featureMetrics.firstNonNil { $0 as? Metrics } }
}

extension NodeCore {
    /// Takes a snapshot of the metrics. Large values are copy-on-write, so this is cheap.
    func report(_ replication: ReplicationReport) -> CoreReport {
        CoreReport(
            connections: gateway.connections.clientConnectionCount, traffic: gateway.connections.traffic,
            requests: gateway.connections.meter,
            replication: replication,
            groups: gateway.coordinators.all.filter(\.isLeading).map { $0.logic.report($0.image) },
            transactions: gateway.transactions.all.filter(\.isLeading).map { ($0.logic.shown, $0.logic.tally) },
            selfRepair: selfRepairCounts,
            rebalanceJoins: coordinators.rebalances.joins,
            rebalanceSyncs: coordinators.rebalances.syncs,
            featureMetrics: featureServices.observers.compactMap { $0.metrics })
    }
}
