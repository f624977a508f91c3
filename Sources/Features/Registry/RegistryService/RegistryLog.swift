import ClusterMetadata
import Environment
import Gateway
import KafkaRecords
import NIOCore
import Node
import PeerCalls
import Raft
import Replication
import Storage

/// The registry's topic, as one core reaches it.
struct RegistryLog {
    private static let pieceBytesMax = 512 << 10

    private let context: CoreContext

    init(_ context: CoreContext) { self.context = context }

    var topic: TopicRecord? { context.gateway.metadata.topics[RegistryTopic.name] }
    var partition: PartitionRecord? { topic?.partitions.first }
    var leader: NodeID? { partition.flatMap { context.liveCluster.leader(of: $0.group)?.node } }

    /// Where schemas are parsed and compared.
    var lane: any Lane { context.configuration.registryLane ?? context.environment.assignmentLane }

    /// Whether the cluster has taken over records from an earlier one, or has lost its metadata.
    var isClusterRestored: Bool {
        let metadata = context.gateway.metadata
        return metadata.hasHadUncleanElection
            || UnloggedRecovery.isShown(by: context.liveCluster.lastTerm(of: .metadata))
            || metadata.topics.values.contains { $0.configs[TopicConfigs.archiveOrigin.name] != nil }
    }

    /// Call it on the partition's core.
    func serve(_ call: RegistryFetchCall, respond: @escaping @Sendable (RegistryLogPiece?) -> Void) {
        guard call.confirms else {
            guard let partition = context.engine.partition(call.group) else { return respond(nil) }
            return read(call, epoch: partition.isLeading ? partition.replica.term.leaderEpoch : nil, respond)
        }
        // A stopped node keeps no callback that refers to its core.
        let inbox = context.inbox
        context.engine.offset(OffsetQuery(.latest), in: call.group) { outcome in
            guard case .success(let end) = outcome else { return respond(nil) }
            inbox.post { RegistryLog($0.context).read(call, epoch: end.leaderEpoch, respond) }
        }
    }

    private func read(_ call: RegistryFetchCall, epoch: Int32?, _ respond: @escaping @Sendable (RegistryLogPiece?) -> Void) {
        guard let partition = context.engine.partition(call.group) else { return respond(nil) }
        let offset = min(max(call.offset, partition.logStart), partition.highWatermark)
        let request = ReadRequest(offset: offset, bytesMax: Self.pieceBytesMax, atLeastOneBatch: true, currentLeaderEpoch: epoch)
        let environment = context.environment
        let limit = context.limits.recordLog.searchBytesMax
        context.engine.read(request, from: call.group) { result in
            guard case .success(let read) = result else { return respond(nil) }
            let end = read.highWatermark
            guard offset < end else { return respond(RegistryLogPiece(records: [], next: end, end: end, epoch: epoch ?? -1)) }
            environment.readLane.run {
                do {
                    var found = try VisibleBatches(read, from: offset)
                    var records: [RegistryLogRecord] = []
                    while let batch = try found.next() {
                        for record in try batch.records(limit: limit) where record.offset >= offset {
                            records.append(RegistryLogRecord(key: record.key, value: record.value))
                        }
                    }
                    let piece = RegistryLogPiece(records: records, next: found.nextOffset, end: end, epoch: epoch ?? -1)
                    respond(found.nextOffset > offset ? piece : nil)
                } catch {
                    environment.log(.debug, "cannot read \(RegistryTopic.name) at offset \(offset): \(error)")
                    respond(nil)
                }
            }
        }
    }

    /// There is no timeout, because the caller must not decide further writes while this one may still be proposed.
    func append(_ batch: AppendBatch, to group: RaftGroupID, done: @escaping (Result<AppendOutcome, StorageError>) -> Void) {
        let owner = context.inboxes[LocalNode.owner(of: group, cores: context.inboxes.count)]
        _ = context.gateway.runtime.ask(
            { respond in
                owner.post { $0.engine.append(batch, to: group, done: respond) }
                return {}
            }, done: done)
    }
}
