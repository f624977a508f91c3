package import ClusterHealth
package import ClusterMetadata
package import Environment
import FeatureInterfaces
package import Gateway
package import KafkaMessages
package import TieredStorage

extension ArchiveStanding: SharedPart, ArchiveFlushing {
    package var uploadsWaitFor: Duration {
        guard case .unconfirmed? = store?.standing else { return .zero }
        return store?.heartbeatWatch?.remaining ?? .zero
    }

    package func flush(_ id: Int64) -> (waiting: Int, failing: Int) {
        let progress = flushes.request(id)
        return (progress.waiting, progress.failing)
    }

    package func describe(in report: inout NodeReport, diskRoomBytes: Int64?) {
        let topics = topics
        guard !topics.isEmpty else { return }
        let waiting = topics.reduce(0) { $0 + $1.waitingBytes }
        report.archive = .init(waitingBytes: waiting, diskRoomBytes: diskRoomBytes, failure: topics.compactMap(\.trouble).first)
    }

    package func describe(in status: inout DescribeClusterResponse) { status.archives = topics }

    package func localProblems(in image: MetadataImage) -> [NodeProblem] {
        guard store == nil, ClusterWideSettings(image).hasArchive else { return [] }
        return [
            NodeProblem(
                .notArchived, "it lacks the `archive` setting of other nodes, so it uploads nothing for what it leads or coordinates",
                remedy: "give all nodes the same `archive` settings, and restart those that change")
        ]
    }
}

extension GatewayShared {
    package var archive: ArchiveStanding {
        for case let standing as ArchiveStanding in featureParts { return standing }
        violated("a node with tiered storage must have its status")
    }
}
