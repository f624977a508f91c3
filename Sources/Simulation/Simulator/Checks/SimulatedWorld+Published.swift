import Environment
import Publishing

extension SimulatedWorld {
    /// Checks that every record reached the other system's topic, and that first deliveries are in order. Duplicates are allowed.
    func verifyPublished() throws(SimulationFailure) {
        guard let published else { return }
        // A broken stream is reopened within a minute.
        let end = queue.now + 90_000_000_000
        while let group = unpublishedGroup {
            guard queue.now < end else { throw SimulationFailure(.liveness, "group \(group) is not published to its end") }
            try run(until: queue.now + 1_000_000_000)
        }
        for node in nodes {
            for partition in (node.alive?.cores ?? []).flatMap(\.engine.published) where partition.publishing.isActive {
                guard var place = partition.settings.published else { continue }
                place.partition = partition.settings.index
                var next = partition.logStart
                for offset in published.stored(of: place) where offset >= next {
                    guard offset == next else { break }
                    next += 1
                }
                guard next == partition.highWatermark else {
                    throw SimulationFailure(.safety, "group \(partition.group): record \(next) was never published, or behind later ones")
                }
                if let position = partition.publishing.position, position.skipped > partition.logStart {
                    throw SimulationFailure(.safety, "group \(partition.group) reports more skipped records than were deleted")
                }
                if next > partition.logStart { saw(.recordsPublished) }
            }
        }
    }

    private var unpublishedGroup: RaftGroupID? {
        for group in topics[0].partitions.map(\.group) {
            let leader = replicas(of: group).first(where: \.publishing.isActive)
            guard let leader, leader.publishing.publishedTo == leader.highWatermark else { return group }
        }
        return nil
    }
}
