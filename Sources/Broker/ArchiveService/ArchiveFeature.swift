package import Gateway
package import Node
package import PeerCalls
import Replication
import TieredStorage

/// Tiered storage: owns the archive, and uploads records, offsets and the cluster's metadata to it.
package struct ArchiveFeature: NodeFeature {
    package static let adminRoutes = [
        AdminRoute { FlushArchiveHandler(localNode: $0.shared.localNode, cluster: $0.cluster, archive: $0.shared.archive) }
    ]

    package init(_ localNode: LocalNode) {}

    package func makeServices(_ context: CoreContext) -> [(any CoreService)?] {
        let status = context.gateway.shared.archive
        let homeStore = context.isHome ? status.store : nil
        let uploader = ArchiveUploader(context, status: status, features: context.partitionFeatures)
        return [
            homeStore.map { ArchiveOwnerWatch(context, status: status, health: context.gateway.shared.health, store: $0) },
            homeStore.map { ArchiveMarker(context, status: status, store: $0) },
            homeStore.map { OwnerHeartbeatWriter(context, status: status, store: $0) },
            context.isHome ? RestoreWatch(context) : nil,
            homeStore.map { ClusterArchiver(context, status: status, store: $0) },
            uploader,
            status.store.map { OffsetExporter(context, status: status, store: $0) },
        ]
    }

    package static func addPeerHandlers(to table: inout PeerHandlerTable, cores: CoreInboxes) {
        table.add(ArchiveFlushCall.self) { call, _, respond in
            cores.home.post { respond(Int32(clamping: $0.gateway.shared.archive.flushes.request(call.id).waiting)) }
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
