import ClusterMetadata
import Environment
import GroupCoordinator
import NIOCore

extension SimulatedWorld {
    /// Checks that committed offsets reach the archive within seconds. If a group is still committing, its file only has to exist.
    func verifyOffsetFiles() throws(SimulationFailure) {
        guard let archive else { return }
        // A failed upload is retried within a minute.
        let end = queue.now + 90_000_000_000
        while true {
            let before = offsetFiles
            try run(until: queue.now + 5_000_000_000)
            guard let problem = wrongOffsetFile(archive, before) else { return }
            guard queue.now < end else { throw SimulationFailure(.liveness, problem) }
        }
    }

    /// The expected offset files, by name.
    private var offsetFiles: [String: ByteBuffer] {
        var files: [String: ByteBuffer] = [:]
        let topics = HealthTruth.newestImage(in: self).topics
        for node in nodes {
            for shard in (node.alive?.cores ?? []).flatMap({ $0.gateway.coordinators.all }) where shard.isLeading {
                for (name, group) in shard.image.groups.inOrder
                where group.offsets.topics.contains(where: { topics[$0.name]?.writesToArchive == true }) {
                    let file = OffsetFile(group: name, offsets: group.offsets)
                    files[file.name] = file.content
                }
            }
        }
        return files
    }

    private func wrongOffsetFile(_ archive: SimulatedStore, _ before: [String: ByteBuffer]) -> String? {
        let wanted = offsetFiles
        if !wanted.isEmpty { saw(.offsetsCopied) }
        let objects = archive.objects
        for (name, content) in wanted.sorted(by: { $0.key < $1.key }) {
            guard objects[name] != nil || before[name] == nil else { return "the archive has no \(name)" }
            if before[name] == content, objects[name] != content { return "\(name) in the archive has other offsets than its group" }
        }
        return nil
    }
}
