import Authorization
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import Node
import Testing

@testable import Gateway

/// Three nodes whose listener is a single-address listener. The topic `wide` has one partition on all nodes, and `narrow` has one partition
/// on each node.
final class SingleAddressCluster {
    let cluster: ClusterFixture

    init(hasACLs: Bool = false, requestMemory: Int? = nil, cachesRecords: Bool = true) throws {
        cluster = try ClusterFixture(nodes: 3) { configuration in
            configuration.settings["single.address.listeners"] = "plaintext"
            configuration.settings["group.initial.rebalance.delay.ms"] = "0"
            if let requestMemory { configuration.limits.connections.nodeRequestBytesInFlightMax = requestMemory }
            if !cachesRecords { (configuration.limits.recordLog.tailBytesMax, configuration.limits.recordLog.nodeTailBytesMax) = (0, 0) }
            var authorization = Authorizer.Settings()
            authorization.superUsers = [Name("\(Principal.anonymous)")]
            configuration.authorization = hasACLs ? authorization : nil
        }
        var request = CreateTopicsRequest.with { $0.timeoutMs = 5000 }
        request.topics = [
            .with { ($0.name, $0.numPartitions, $0.replicationFactor) = ("wide", 1, 3) },
            .with {
                ($0.name, $0.numPartitions, $0.replicationFactor) = ("narrow", -1, -1)
                $0.assignments = (0..<3 as Range<Int32>).map { index in .with { ($0.partitionIndex, $0.brokerIds) = (index, [index + 1]) } }
            },
        ]
        #expect(try connect(to: 1).send(request, version: 7).topics.map(\.errorCode) == [.none, .none])
        try cluster.advance(by: .milliseconds(200))
    }

    func connect(to node: Int32) throws -> ClusterConnection { try ClusterConnection(to: node, of: cluster) }

    /// The leader of `wide` or the coordinator of all groups, and another node.
    func roles(ofGroups: Bool = false) throws -> (leader: Int32, entry: Int32) {
        let gateway = try #require(cluster.members.values.first).node.gateway
        let image = gateway.metadata.current
        let group = try #require(ofGroups ? image.shards?.group(for: "g") : image.topics["wide"]?.partitions[0].group)
        let leader = try #require(gateway.leaders.leader(of: group)).node.rawValue
        return (leader, leader % 3 + 1)
    }
}

extension OffsetCommitRequest {
    /// A commit of the group `g` for the partition of `wide`.
    static func wide(at offset: Int64) -> Self {
        .with { ($0.groupId, $0.topics) = ("g", [.with { ($0.name, $0.partitions) = ("wide", [.with { $0.committedOffset = offset }]) }]) }
    }
}
