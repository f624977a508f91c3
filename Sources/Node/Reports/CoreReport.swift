public import Environment
public import Gateway
public import GroupCoordinator
public import Replication
public import TransactionCoordinator

/// The metrics of one core.
public struct CoreReport: Sendable {
    public var connections: Int
    public var traffic: ClientTraffic
    public var requests: RequestMeter
    public var replication: ReplicationReport
    /// One report for each group coordinator shard that this core leads.
    public var groups: [GroupsReport]
    /// One entry for each transaction coordinator shard that this core leads.
    public var transactions: [(image: TransactionsImage, tally: TransactionTally)]
    public var selfRepair: SelfRepairCounts
    public var rebalanceJoins: DurationHistogram
    public var rebalanceSyncs: DurationHistogram
}

extension NodeCore {
    /// Takes a snapshot of the metrics. Large values are copy-on-write, so this is cheap.
    func report() -> CoreReport {
        CoreReport(
            connections: gateway.connections.connectionCount, traffic: gateway.connections.traffic, requests: gateway.connections.meter,
            replication: replication.report(),
            groups: gateway.coordinators.all.filter(\.isLeading).map { $0.logic.report($0.image) },
            transactions: gateway.transactions.all.filter(\.isLeading).map { ($0.logic.shown, $0.logic.tally) },
            selfRepair: selfRepairCounts,
            rebalanceJoins: coordinators.rebalances.joins,
            rebalanceSyncs: coordinators.rebalances.syncs)
    }
}
