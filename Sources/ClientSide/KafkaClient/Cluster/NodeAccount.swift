import AdminProtocol
public import Environment
import Foundation
import KafkaMessages

/// The status that a node reports about itself.
public struct NodeAccount: Hashable, Sendable {
    public struct Certificate: Hashable, Sendable {
        /// The file that the node loads it from; nil for the certificate that the node presented to this client.
        public var file: String?
        public var end: WallTime

        public init(file: String? = nil, end: WallTime) {
            self.file = file
            self.end = end
        }
    }

    /// The memory that the node uses for records, for one purpose.
    public struct MemoryShare: Hashable, Sendable, Encodable {
        public var kind: String
        public var bytes: Int64
        public var bytesMax: Int64

        public init(kind: String, bytes: Int64, bytesMax: Int64) {
            self.kind = kind
            self.bytes = bytes
            self.bytesMax = bytesMax
        }
    }

    /// A partition whose log the node cannot compact.
    public struct PartitionTrouble: Hashable, Sendable {
        public var partition: TopicPartition
        public var cause: String

        public init(_ partition: TopicPartition, cause: String) {
            self.partition = partition
            self.cause = cause
        }
    }

    /// The tiered storage status of the partitions of a topic that the node leads.
    public struct TopicArchive: Hashable, Sendable {
        public var topic: String
        public var bytes: Int64
        /// The approximate number of bytes that remain to be uploaded.
        public var waitingBytes: Int64
        /// Why the last access to the object store failed; nil if it succeeded.
        public var trouble: String?
    }

    /// A client that was throttled for exceeding a quota.
    public struct QuotaRest: Hashable, Sendable, Encodable {
        public var quota: String
        public var who: String
        public var seconds: Double
    }

    /// A problem that the node reports about itself.
    public struct Problem: Hashable, Sendable {
        /// For example `slow_disk`. Newer releases add kinds.
        public var kind: String
        public var text: String
        public var remedy: String

        public init(kind: String, text: String, remedy: String) {
            self.kind = kind
            self.text = text
            self.remedy = remedy
        }
    }

    package struct MoveTarget: Hashable, Sendable {
        package var replicas: [Int32]
        package var reason: String
    }

    /// Nil if the server does not report it. Only Martlet does.
    public var node: Int32?
    public var clusterID: String?
    /// The round-trip time of the request.
    public var took: Duration = .zero
    /// How far the node's clock is ahead of the local one, accurate to the round-trip time; nil if not reported.
    public var clockAhead: Duration?
    /// The other nodes that this node receives messages from; nil if not reported.
    public var hears: [Int32]?
    /// The number of coordinator shards (including the metadata group) that this node knows to be under-replicated.
    public var shardsLacking = 0
    /// The node's memory use for records, by kind; empty if not reported.
    public var memory: [MemoryShare] = []
    public var compactionTroubles: [PartitionTrouble] = []
    public var archives: [TopicArchive] = []
    /// The disk space that is left before the node rejects producers. Release 0.2.0 reports it only with ``archives``.
    public var diskRoomBytes: Int64?
    /// Operations that ACLs denied recently.
    public var refusals: [AccessRefusal] = []
    /// How stale the node's ACLs, quotas and settings may be; nil if not reported.
    public var metadataAge: Duration?
    /// The clients that were throttled since the node started, longest throttled first.
    public var quotaRests: [QuotaRest] = []
    /// The certificates that the node uses. If it does not report them, the one that it presented on this connection.
    public var certificates: [Certificate] = []

    /// The node's software version. Releases up to 0.2.0 report neither this nor the properties below.
    public var release: String?
    public var problems: [Problem] = []
    /// The setting `node.state` of every registered node.
    public var nodeStates: [Int32: String] = [:]
    /// The rack of every registered node that has one. Empty for releases up to 0.5.0.
    package var nodeRacks: [Int32: String] = [:]
    /// The size of each node's replicas, as it last reported it.
    package var storedBytes: [Int32: Int64] = [:]
    /// The nodes that should vote in the metadata group and in the coordinator shards.
    public var metadataVoters: [Int32] = []
    /// The number of coordinator shards for which the node knows no leader.
    public var shardsWithoutLeader = 0
    /// Partitions that are being reassigned.
    public var moves: [TopicPartition] = []
    /// Their replicas before that. Empty for releases up to 0.5.0.
    package var formerReplicas: [TopicPartition: [Int32]] = [:]
    /// Their replicas after it, and why they move. Empty for releases up to 0.7.0.
    package var moveTargets: [TopicPartition: MoveTarget] = [:]
    /// The setting `auto.balance.mode` that applies on this node; nil for releases up to 0.7.0.
    package var balanceMode: String?
    /// Empty for releases up to 0.8.0.
    package var inSyncMinimums = InSyncMinimums()
    /// The nodes that get no new replicas.
    package var cordonedNodes: Set<Int32> = []
    /// How the registered security settings of each node differ from the cluster's.
    public var securityProblems: [Int32: [Problem]] = [:]
    /// How many entries the node has dropped from ``refusals`` since it started.
    public var refusalsDropped: Int64 = 0
    /// How many topics this client may not describe. Zero for releases up to 0.8.0.
    var hiddenTopics = 0

    /// Why this client cannot judge the whole cluster; nil if it can.
    package var blindSpot: String? {
        guard node != nil else {
            return "the nodes' own problems and states were not checked: that needs Martlet nodes, and Describe on the cluster"
        }
        guard hiddenTopics > 0 else { return nil }
        return "\(hiddenTopics == 1 ? "1 topic was" : "\(hiddenTopics) topics were") not checked: that needs Describe on all topics"
    }

    public init() {}
}

extension KafkaConnection {
    /// Requests the node's status with one small request on this connection. Servers other than Martlet report less.
    public func account() async throws(KafkaClientError) -> NodeAccount {
        var account = NodeAccount()
        if let certificate { account.certificates = [.init(end: certificate.notAfter)] }
        let began = Date()
        let clock = ContinuousClock.now
        guard let response = try await administer(DescribeNode()) else {
            account.clusterID = try await send(MetadataRequest.with { $0.topics = [] }).clusterId
            account.took = ContinuousClock.now - clock
            return account
        }
        account.took = ContinuousClock.now - clock
        account.clusterID = response.clusterId
        guard response.nodeId >= 0 else { return account }
        account.node = response.nodeId
        // The node read its clock at some point during the round trip. The midpoint is the best estimate.
        let here = began.timeIntervalSince1970 + account.took / .seconds(1) / 2
        account.clockAhead = .seconds(Double(response.timeMs) / 1000 - here)
        account.hears = response.heardNodes
        account.shardsLacking = Int(response.shardsLacking)
        account.memory = response.memory.map { .init(kind: $0.kind, bytes: $0.bytes, bytesMax: $0.bytesMax) }
        account.archives = response.archives.map {
            .init(topic: $0.topic, bytes: $0.bytes, waitingBytes: $0.waitingBytes, trouble: $0.trouble)
        }
        if response.diskRoomBytes >= 0 { account.diskRoomBytes = response.diskRoomBytes }
        account.compactionTroubles = response.compactionTroubles.map { .init(TopicPartition($0.topic, $0.partition), cause: $0.cause) }
        account.refusals = response.refusals.compactMap(AccessRefusal.init)
        if response.metadataAgeMs >= 0 { account.metadataAge = .milliseconds(response.metadataAgeMs) }
        account.quotaRests = response.quotaRests.map { .init(quota: $0.quota, who: $0.who, seconds: Double($0.timeMs) / 1000) }
        if !response.certificates.isEmpty {
            account.certificates = response.certificates.map { .init(file: $0.file, end: WallTime(milliseconds: $0.endsAtMs)) }
        }
        account.release = response.release.isEmpty ? nil : response.release
        account.problems = response.problems.map { .init(kind: $0.kind, text: $0.text, remedy: $0.remedy) }
        for node in response.nodeStates {
            account.nodeStates[node.nodeId] = node.state
            if let rack = node.rack { account.nodeRacks[node.nodeId] = rack }
            if node.isCordoned { account.cordonedNodes.insert(node.nodeId) }
            if node.storedBytes >= 0 { account.storedBytes[node.nodeId] = node.storedBytes }
        }
        for problem in response.securityProblems {
            account.securityProblems[problem.nodeId, default: []].append(
                .init(kind: problem.kind, text: problem.text, remedy: problem.remedy))
        }
        account.hiddenTopics = Int(response.hiddenTopics)
        account.refusalsDropped = response.refusalsDropped
        account.metadataVoters = response.metadataVoters
        account.shardsWithoutLeader = Int(response.shardsWithoutLeader)
        account.moves = response.moves.flatMap { move in move.partitions.map { TopicPartition(move.topic, $0) } }
        for move in response.moves {
            for (index, former) in zip(move.partitions, move.former) {
                account.formerReplicas[TopicPartition(move.topic, index)] = former.nodes
            }
            for (index, target) in zip(move.partitions, move.targets) {
                account.moveTargets[TopicPartition(move.topic, index)] = .init(replicas: target.nodes, reason: target.reason)
            }
        }
        account.inSyncMinimums = InSyncMinimums(response)
        account.balanceMode = response.balanceMode.isEmpty ? nil : response.balanceMode
        return account
    }
}
