public import Environment
public import Gateway
public import GroupCoordinator
public import Replication
public import TransactionCoordinator

/// What one core tells of itself, for metrics.
public struct CoreReport: Sendable {
    public var connections: Int
    public var traffic: ClientTraffic
    public var requests: RequestMeter
    public var replication: ReplicationReport
    /// Of the coordinator shards that this node leads.
    public var groups: [GroupsReport]
    /// Of the shards of transactions that it leads.
    public var transactions: [(image: TransactionsImage, tally: TransactionTally)]
    public var selfRepair: SelfRepairCounts
    public var rebalanceJoins: DurationHistogram
    public var rebalanceSyncs: DurationHistogram
}

extension NodeCore {
    /// Copies what changes; what is large shares its storage.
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
