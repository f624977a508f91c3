import AdminProtocol
import Authorization
import ClusterMetadata
import Gateway
import KafkaMessages
import KafkaProtocol
import TieredStorage

/// Lists every topic that uploads records, so that the client can tell which partitions no node has flushed.
struct FlushArchiveHandler: AdminHandler {
    static let access = OperationAccess.onCluster(.alter)

    let localNode: LocalNode
    let cluster: ClusterState
    let archive: ArchiveStanding

    /// The later requests of a flush only ask for its progress.
    func change(in flush: FlushArchive) -> AuditedChange<FlushArchiveReply>? {
        guard !archive.flushes.hasBegun(flush.id) else { return nil }
        return AuditedChange { reply, event in event.add("cluster", "", reply == nil ? nil : ErrorCode.none) }
    }

    func handle(_ flush: FlushArchive, _ request: Request, respond: @escaping (FlushArchiveReply) -> Void) {
        let progress = archive.flushes.request(flush.id)
        let image = cluster.metadata
        let flushed = Set(progress.flushed)
        var reply = FlushArchiveReply()
        reply.waiting = Int32(clamping: progress.waiting + progress.failing)
        for topic in image.topics.values.filter(\.writesToArchive).sorted(by: { $0.name < $1.name }) {
            guard image.settings(of: topic, node: localNode.id, staticConfigs: localNode.staticConfigs).archiveTakesRecords else {
                continue
            }
            let partitions = topic.partitions.indices.filter { flushed.contains(topic.partitions[$0].group) }.map { Int32($0) }
            reply.topics.append(
                .with {
                    $0.name = topic.name
                    $0.partitionCount = Int32(topic.partitions.count)
                    $0.partitions = partitions
                })
        }
        respond(reply)
    }
}
