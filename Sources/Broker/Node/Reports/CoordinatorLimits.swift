import Coordination
import Environment
import Gateway
import GroupCoordinator
import TransactionCoordinator

/// The limits on what the coordinators store.
enum CoordinatorLimits {
    private static let groups = StoredLimit(
        "shard_groups", counts: "groups", effect: "rejects new consumer groups",
        remedy: "delete unused groups, or raise `limits.groups.groups-max`")
    private static let shardGroupMemory = groupMemory("shard_group_memory", setting: "limits.memory.shard-bytes-max")
    private static let nodeGroupMemory = groupMemory("group_memory", setting: "limits.memory.bytes-max")
    private static let shardTransactionMemory = transactionMemory("shard_transaction_memory", setting: "limits.memory.shard-bytes-max")
    private static let nodeTransactionMemory = transactionMemory("transaction_memory", setting: "limits.memory.bytes-max")

    private static func groupMemory(_ name: String, setting: String) -> StoredLimit {
        StoredLimit(
            name, counts: "bytes of groups and offsets", effect: "rejects new groups, members and offsets",
            remedy: "delete unused groups, lower `offsets.retention.minutes`, or raise `\(setting)`")
    }

    private static func transactionMemory(_ name: String, setting: String) -> StoredLimit {
        StoredLimit(
            name, counts: "bytes of transactional ids", effect: "rejects new transactional ids",
            remedy: "lower `transactional.id.expiration.ms`, or raise `\(setting)`")
    }

    /// The highest usages among the shards that the core leads.
    static func usages(of core: GatewayCore, _ limits: GroupLimits) -> [LimitUsage] {
        let groupShards = core.coordinators.all.filter(\.isLeading).map(\.logic)
        let transactionShards = core.transactions.all.filter(\.isLeading).map(\.logic)
        var usages: [LimitUsage] = []
        if let most = groupShards.map(\.image.groups.count).max() {
            usages.append(groups.usage(most, of: limits.groupsMax, in: "a coordinator shard"))
        }
        usages += groupShards.map { $0.memory.usage(as: shardGroupMemory) }
        usages += transactionShards.map { $0.memory.usage(as: shardTransactionMemory) }
        usages += groupShards.map { $0.memory.nodeUsage(as: nodeGroupMemory) }
        usages += transactionShards.map { $0.memory.nodeUsage(as: nodeTransactionMemory) }
        return LimitUsage.highest(of: usages)
    }
}
