package import ArchiveFormat
package import Environment

/// A cluster's attempt to become the first owner of an archive.
package struct ArchiveClaim: Sendable {
    private let clusterID: String
    private let topics: [ClusterManifest.Topic]
    private let deleted: [ClusterManifest.Topic]
    private let expectsObjects: Bool

    /// - Parameters:
    ///   - topics: the cluster's topics that use the archive, or did so earlier.
    ///   - deleted: those that it has just deleted.
    ///   - expectsObjects: an empty prefix would be the wrong one.
    package init(for clusterID: String, topics: [ClusterManifest.Topic], deleted: [ClusterManifest.Topic], expectsObjects: Bool) {
        self.clusterID = clusterID
        self.topics = topics
        self.deleted = deleted
        self.expectsObjects = expectsObjects
    }

    /// Blocks.
    /// - Returns: the archive's owner, which is another cluster if that was first.
    /// - Throws: `ObjectStoreError`, `ArchiveObjectError`, `EntryCodingError`.
    package func make(newArchiveID: String, at now: WallTime, in store: any ObjectStore) throws -> ArchiveOwner {
        if let owner = try ArchiveOwner.read(in: store) { return owner }
        if let other = try store.anyName("topics/") {
            // An archive of Martlet 0.2.0 has no owner. It is this cluster's if it has objects of one of its topics.
            let hasOwn = try (topics + deleted).contains {
                try store.anyName(ArchivePlace.prefix(ofTopic: $0.folder, id: $0.id)) != nil
            }
            guard hasOwn else {
                throw ObjectStoreError.notOwner(
                    "it holds the topics of another cluster, such as \(other); run `martlet archive restore`, or use another prefix")
            }
            try describeOtherTopics(at: now, in: store)
        } else if expectsObjects {
            throw ObjectStoreError.notOwner(
                "the store lists nothing under this node's prefix, although the cluster has archived objects; correct the prefix, or "
                    + "confirm it with `martlet archive reclaim`")
        }
        return try ArchiveOwner.take(from: nil, for: clusterID, newArchiveID: newArchiveID, at: now, in: store)
    }

    /// The cluster may have restored only some topics. The others would count as deleted if its manifest did not name them.
    private func describeOtherTopics(at now: WallTime, in store: any ObjectStore) throws {
        let own = Set(topics.map(\.id))
        let gone = Set(deleted.map(\.id))
        let listed = try ArchiveInventory(reading: store).entries.map(\.topic).filter { !gone.contains($0.id) }
        guard listed.contains(where: { !own.contains($0.id) }) else { return }
        try ClusterManifest.describeUnowned(listed, at: now, in: store)
    }
}
