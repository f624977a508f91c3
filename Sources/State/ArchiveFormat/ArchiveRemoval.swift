import Algorithms
package import Environment
import Synchronization

extension ObjectStore {
    /// Tries to delete every one of the objects, several at a time. Blocks.
    /// - Returns: the errors, by the names of the objects that may remain.
    package func removeEach(_ names: [String]) -> [String: ObjectStoreError] {
        let failures = RemovalFailures()
        concurrently(names.count) { number in
            do throws(ObjectStoreError) {
                // A store that is down would make every request wait for its retries.
                if let outage = failures.outage.withLock({ $0 }) { throw outage }
                try self.remove(names[number])
            } catch {
                failures.byName.withLock { $0[names[number]] = error }
                if case .unavailable = error { failures.outage.withLock { $0 = error } }
            }
        }
        return failures.byName.withLock { $0 }
    }

    /// Deletes objects, and stops soon after the first that cannot be deleted. Blocks.
    package func removeAll(_ names: [String]) throws(ObjectStoreError) {
        for part in names.chunks(ofCount: 256) {
            if let failure = removeEach(Array(part)).min(by: { $0.key < $1.key }) { throw failure.value }
        }
    }

    /// For how much longer a topic's objects are kept, because a restore or a takeover has inherited them. Blocks.
    /// - Returns: nil if they may be deleted.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func inheritanceLeft(
        ofTopicID id: String, partitions: Int32, keep: Duration, at now: WallTime, _ corrections: ClockCorrections
    ) throws -> Duration? {
        guard partitions > 0, let owner = try ArchiveOwner.read(in: self) else { return nil }
        for partition in 0..<partitions {
            let place = ArchivePlace(topic: "", topicID: id, partition: partition)
            for epoch in stride(from: owner.epoch, to: 0, by: -1) {
                let stored = try StoredManifest(PartitionManifest.name(of: place, ownerEpoch: epoch), restoredEpoch: nil, in: self)
                guard let ages = stored.head?.ages else { continue }
                let left =
                    epoch == owner.epoch
                    ? ages.inheritanceLeft(of: keep, at: now, corrections)
                    : ObjectAges.left(of: keep, since: corrections.actualTime(of: owner.since), at: now)
                if let left { return left }
                break
            }
        }
        return nil
    }

    /// Deletes the objects and the manifests of a deleted topic: those that the store lists, and those that the manifests name. Blocks.
    /// - Parameter ownerEpoch: of the archive's current owner.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func removeTopic(named folder: String, id: String, partitions: Int32, ownerEpoch: UInt32) throws {
        let listed = try names(ArchivePlace.prefix(ofTopic: folder, id: id))
        try removeAll(listed)
        let removed = Set(listed)
        for partition in 0..<partitions {
            let place = ArchivePlace(topic: folder, topicID: id, partition: partition)
            let name = PartitionManifest.name(of: place, ownerEpoch: ownerEpoch)
            guard let head = try ManifestCopies(name, as: .partition, in: self).newest.flatMap({ ManifestHead(decoding: $0.body) }) else {
                continue
            }
            var segments = head.tail
            for page in head.pages { segments += try page.read(under: name, in: self) ?? [] }
            try removeAll(segments.map { place.name(of: $0) }.filter { !removed.contains($0) })
            try removeAll(head.pages.map { $0.name(under: name) })
            try removeAll(ManifestCopies.names(of: name))
        }
        try removeAll(names(PartitionManifest.prefix(ofTopicID: id)))
    }
}

private final class RemovalFailures: Sendable {
    let byName = Mutex<[String: ObjectStoreError]>([:])
    let outage = Mutex<ObjectStoreError?>(nil)
}
