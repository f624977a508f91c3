import ClusterMetadata
import Environment

extension SimulatedWorld {
    /// Checks that every node runs exactly the partitions assigned to it, and has no files of other partitions on its disk.
    func verifyLeftovers() throws(SimulationFailure) {
        // Files are deleted in the background. Files left from before a restart are deleted by the first upkeep after it.
        let end = queue.now + 15_000_000_000
        while let problem = leftover() {
            guard queue.now < end else { throw problem }
            try run(until: queue.now + 1_000_000_000)
        }
    }

    private func leftover() -> SimulationFailure? {
        for node in nodes {
            guard let alive = node.alive, let image = alive.cores.lazy.compactMap({ $0.gateway.controller?.image }).first else { continue }
            let wanted = image.topicNamesInOrder.flatMap { name in
                image.topics[name]?.partitions.filter { $0.replicas.contains(node.configuration.id) }.map(\.group) ?? []
            }.sorted()
            let running = alive.cores.flatMap { $0.replication.groups }.filter(\.isPartition).sorted()
            if running != wanted {
                return SimulationFailure(.liveness, "node \(node.index) runs the groups \(running); it shall run \(wanted)")
            }
            let known = Set(wanted.map { "\($0)" })
            do throws(DiskError) {
                guard try node.disk.exists("partitions") else { continue }
                let strangers = try node.disk.list("partitions").filter { !known.contains($0) }
                if !strangers.isEmpty { return SimulationFailure(.safety, "node \(node.index) still has files of the groups \(strangers)") }
            } catch {
                return SimulationFailure(.crash, "node \(node.index): the disk of a calm world fails: \(error)")
            }
        }
        return nil
    }
}
