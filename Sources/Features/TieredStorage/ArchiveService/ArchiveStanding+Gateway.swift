package import Environment
package import Gateway
package import TieredStorage

extension ArchiveStanding: ArchiveMonitor {
    package func flush(_ id: Int64) -> (waiting: Int, failing: Int) {
        let progress = flushes.request(id)
        return (progress.waiting, progress.failing)
    }

    package var problems: [NodeProblem] {
        troubles.map {
            .init(
                .notArchived, $0,
                remedy:
                    "check the node's archive settings, and that the store accepts uploads and deletions; then run `martlet archive flush`")
        }
    }
}

extension GatewayShared {
    package var archive: ArchiveStanding {
        guard let standing = archiveMonitor as? ArchiveStanding else { violated("a node with tiered storage must have its status") }
        return standing
    }
}
