import ArchiveFormat
package import ClusterMetadata
package import Environment
package import Gateway
package import Node
package import PeerCalls
import Replication
package import Storage
import TieredStorage

/// Tiered storage: owns the archive, and uploads records, offsets and the cluster's metadata to it.
package struct ArchiveFeature: NodeFeature {
    package static var topicMetrics: (any TopicMetrics.Type)? { ArchiveMetrics.self }
    package static var partitionSection: (any FeatureSection.Type)? { PartitionArchive.self }
    package static let adminRoutes = [
        AdminRoute { FlushArchiveHandler(localNode: $0.shared.localNode, cluster: $0.cluster, archive: $0.shared.archive) }
    ]

    private let cacheSpace: SharedLimit
    private let uploadMemory: SharedLimit

    package init(_ localNode: LocalNode) {
        cacheSpace = SharedLimit(Int(localNode.limits.archive.copiesBytesMax), cores: localNode.coreCount)
        uploadMemory = SharedLimit(localNode.limits.memory.bytesMax / 2, cores: localNode.coreCount)
    }

    package func makeSharedPart(_ localNode: LocalNode, metadata: MetadataCell, refusals: Refusals) -> (any SharedPart)? {
        ArchiveStanding(localNode.environment, limits: localNode.limits.archive)
    }

    package static func prepareDirectory(_ environment: any NodeEnvironment) throws(DiskError) {
        if try environment.disk.exists(ColdSegments.directory) || environment.archive != nil { try ColdSegments.prepare(environment.disk) }
    }

    package static func configure(
        _ partition: inout PartitionSettings, of topic: TopicRecord, _ settings: TopicSettings, in image: MetadataImage
    ) {
        var archive: ArchiveSettings?
        if settings.isArchived {
            archive = ArchiveSettings(
                takesRecords: settings.archiveTakesRecords, localMilliseconds: settings.localRetentionMilliseconds,
                localBytes: settings.localRetentionBytes, isRestored: settings.archiveOrigin != nil,
                topic: ArchivedTopic(partitions: Int32(topic.partitions.count), configs: topic.configs))
            partition.isArchived = true
            partition.features[.archive] = ArchiveTarget(archive)
        }
        guard let origin = settings.archiveOrigin else { return }
        archive?.skipsGaps = origin.skipsGaps
        archive?.recoveryEnds = origin.ends
        archive?.restoredEpoch = origin.epoch
        archive?.restoredOwnerEpoch = origin.ownerEpoch
        // The origin can be long, and a later restore sets its own.
        archive?.topic.configs[TopicConfigs.archiveOrigin.name] = nil
        if origin.isReadOnly { archive?.takesRecords = false }
        partition.features[.archive] = ArchiveTarget(
            archive, objects: origin.isReadOnly ? .borrowed : .adopted, origin: (origin.topicName ?? topic.name, origin.topicID))
    }

    package func makeServices(_ context: CoreContext) -> [(any CoreService)?] {
        let status = context.gateway.shared.archive
        let log = ArchivedLog(store: status.store, context.limits, cacheSpace: cacheSpace)
        context.engine.register(log)
        let homeStore = context.isHome ? status.store : nil
        let uploader = ArchiveUploader(context, status: status, features: context.partitionFeatures, memory: uploadMemory)
        return [
            homeStore.map { ArchiveOwnerWatch(context, status: status, health: context.gateway.shared.health, store: $0) },
            homeStore.map { ColdStartWatch(context, store: $0) },
            homeStore.map { ArchiveMarker(context, status: status, store: $0) },
            homeStore.map { OwnerHeartbeatWriter(context, store: $0) },
            context.isHome ? RestoreWatch(context) : nil,
            homeStore.map { ClusterArchiver(context, status: status, store: $0) },
            uploader,
            ArchiveHousekeeping(log: log, store: status.store, features: context.partitionFeatures),
            status.store.map { OffsetExporter(context, status: status, store: $0) },
        ]
    }

    package static func addPeerHandlers(to table: inout PeerHandlerTable, cores: CoreInboxes) {
        table.add(ArchiveFlushCall.self) { call, _, respond in
            cores.home.post { respond(Int32(clamping: $0.gateway.shared.archive.flushes.request(call.id).waiting)) }
        }
        table.add(SoleOwnerCall.self) { _, _, respond in
            cores.home.post { respond($0.gateway.shared.archive.store?.isSoleOwner ?? false) }
        }
    }
}

/// Keeps the archive ready for a restore: takes recovery points, and checks that the objects are still in the store.
package struct RecoveryPointFeature: NodeFeature {
    package init(_ localNode: LocalNode) {}

    package func makeServices(_ context: CoreContext) -> [(any CoreService)?] {
        let status = context.gateway.shared.archive
        return [
            RecoverySteps(context),
            context.isHome ? RecoveryPointTaker(context, status: status) : nil,
            ArchiveAuditor(context, status: status, features: context.partitionFeatures),
            context.isHome ? status.store.map { RestoreAuditor(context, store: $0) } : nil,
        ]
    }

    package static func addPeerHandlers(to table: inout PeerHandlerTable, cores: CoreInboxes) {
        table.add(RecoveryStepCall.self) { call, _, respond in
            cores.gather { core, deliver in
                core.service(RecoverySteps.self).run(call) { deliver($0) }
            } done: { (marks: [[RecoveryMark]]) in
                respond(marks.flatMap { $0 })
            }
        }
        table.add(RecoveryOffsetsCall.self) { call, _, respond in
            cores.owner(of: call.shard).post { $0.service(RecoverySteps.self).sendOffsets(call, respond: respond) }
        }
    }
}
