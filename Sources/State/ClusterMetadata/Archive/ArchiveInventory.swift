import Algorithms
package import ArchiveFormat
package import Environment
import KafkaProtocol

/// What an archive holds: the topics that its manifest names, and those that only the listing of its objects shows.
package struct ArchiveInventory: Sendable {
    package struct Entry: Sendable {
        package enum Standing: String, Sendable {
            /// A restore of everything includes the topic.
            case current
            /// The topic was deleted, or another topic took its name, and some of its objects are left.
            case deleted
        }

        package var topic: ClusterManifest.Topic
        package var standing: Standing
        /// The objects in the store's listing, by partition, in any order. Some stores leave objects out.
        package var listed: [Int32: [ArchivedName]]

        /// Whether no cluster has described the topic, so that its settings come from the footers of its objects.
        package var isUndescribed: Bool { topic.clusterID.isEmpty }

        package func place(_ partition: Int32) -> ArchivePlace {
            ArchivePlace(topic: topic.folder, topicID: topic.id, partition: partition)
        }
    }

    /// What the archive has for a restore of one topic to a recovery point.
    package enum TopicPoint: Sendable {
        /// The topic has no ends if it was created after the point.
        case found(RecoveryPoint, ends: [Int64], offsets: [RecoveryPoint.GroupOffsets])
        /// No point was taken of the topic.
        case uncovered
        /// The text names the file.
        case lost(String)

        package var ends: [Int64]? { if case .found(_, let ends, _) = self { ends } else { nil } }
        package var loss: String? { if case .lost(let text) = self { text } else { nil } }
    }

    /// The recovery point that one owner has published.
    private struct Published: Sendable {
        var ownerEpoch: UInt32
        /// Empty if even that is lost.
        var clusterID: String
        /// nil if it is lost.
        var point: RecoveryPoint?
        /// By topic name.
        var offsets: [String: [RecoveryPoint.GroupOffsets]] = [:]
    }

    /// nil if the archive is empty, or was written by Martlet 0.2.0.
    package let owner: ArchiveOwner?
    /// The owner whose state the rest describes. It is ``owner``, unless a restore is repeated from an earlier one.
    package let source: ArchiveOwner?
    package let manifest: ClusterManifest?
    /// nil if the owner did not get the archive by a restore.
    package let handover: Handover?
    /// The newest first.
    private let published: [Published]
    /// Sorted by name.
    package let entries: [Entry]

    private struct Folder: Hashable, Sendable {
        var name: String
        var id: String

        /// Orders the topics of one name by age. Not every id contains a time.
        var rank: (Int64, String) { (KafkaUUID(id)?.milliseconds ?? 0, id) }
    }

    /// Blocks.
    /// - Parameters:
    ///   - ownerEpoch: describe the archive as this earlier owner left it. 0 stands for Martlet 0.2.0.
    ///   - keepsListing: if false, ``Entry/listed`` is empty for the manifest's topics. That saves memory, but no request.
    /// - Throws: `ObjectStoreError`, `ArchiveObjectError`, `EntryCodingError`.
    package init(reading store: any ObjectStore, ownerEpoch: UInt32? = nil, keepsListing: Bool = true) throws {
        let latest = try ArchiveOwner.read(in: store)
        var owner = latest
        if let ownerEpoch, ownerEpoch < latest?.epoch ?? 0 {
            owner = ownerEpoch == 0 ? nil : try ArchiveOwner.read(epoch: ownerEpoch, in: store)
        }
        self.owner = latest
        source = owner
        // The points come before any partition's manifest, which therefore reaches them even if the owner is running.
        published = try stride(from: owner?.epoch ?? 0, to: 0, by: -1).compactMap { try Self.readPoint(ownerEpoch: $0, in: store) }
        handover = try owner.flatMap { try Handover.read(of: $0, in: store) }
        let manifest = latest == nil ? nil : try ClusterManifest.read(ownerEpoch: owner?.epoch ?? 0, in: store)
        self.manifest = manifest
        let skipped = keepsListing ? [] : manifest?.topics ?? []
        var listed = try Self.listObjects(in: store, skipping: Set(skipped.map { Folder(name: $0.folder, id: $0.id) }))
        var entries = (manifest?.topics ?? []).map { topic in
            Entry(topic: topic, standing: .current, listed: listed.removeValue(forKey: Folder(name: topic.folder, id: topic.id)) ?? [:])
        }
        let folders = listed.keys.sorted { $0.rank < $1.rank }
        let newest = Dictionary(folders.map { ($0.name, $0) }) { $1 }
        let others = listed
        entries += try store.mapConcurrently(folders) { folder in
            let objects = others[folder] ?? [:]
            let isCurrent = manifest == nil && newest[folder.name] == folder
            return Entry(topic: try Self.describe(folder, objects, in: store), standing: isCurrent ? .current : .deleted, listed: objects)
        }
        self.entries = entries.sorted { ($0.topic.name, $0.topic.id) < ($1.topic.name, $1.topic.id) }
    }

    private static func readPoint(ownerEpoch: UInt32, in store: any ObjectStore) throws -> Published? {
        switch try RecoveryPoint.file(ownerEpoch: ownerEpoch).read(in: store) {
        case .absent: return nil
        case .lost(let note): return Published(ownerEpoch: ownerEpoch, clusterID: note)
        case .intact(let body, _):
            let point = try RecoveryPoint(decoding: body)
            let offsets = Dictionary(grouping: point.offsets, by: \.topic)
            return Published(ownerEpoch: ownerEpoch, clusterID: point.clusterID, point: point, offsets: offsets)
        }
    }

    /// The recovery points that are not lost, the newest first.
    package var points: [RecoveryPoint] { published.compactMap(\.point) }

    /// Whether no cluster has ever used the archive.
    package var isEmpty: Bool { owner == nil && entries.isEmpty }

    /// The topic that a name or an id stands for. Of several topics with one name, it is the one that the latest owner had.
    /// - Parameter target: the cluster that restores it. Its own topics come last, because they need no restore.
    package func entry(_ nameOrID: String, for target: String = "") -> Entry? {
        let named = entries.filter { $0.topic.name == nameOrID && $0.standing == .current }
        return preferred(among: named, for: target) ?? entries.first { $0.topic.id == nameOrID }
    }

    /// One topic for each name, as ``entry(_:for:)`` chooses it.
    package func current(for target: String = "") -> [Entry] {
        let byName = Dictionary(grouping: entries.filter { $0.standing == .current }, by: \.topic.name)
        return byName.sorted { $0.key < $1.key }.compactMap { preferred(among: $0.value, for: target) }
    }

    private func preferred(among entries: [Entry], for target: String) -> Entry? {
        func rank(_ topic: ClusterManifest.Topic) -> Int {
            if topic.clusterID == target, !target.isEmpty { return 0 }
            guard topic.isArchived else { return 1 }
            return topic.clusterID == manifest?.clusterID ? 3 : 2
        }
        return entries.max { rank($0.topic) < rank($1.topic) }
    }

    /// The newest recovery point that covers a topic. An earlier owner's point never stands in for a lost one.
    /// - Parameter excluded: a cluster whose point as the present owner does not count. Those of its earlier owner epochs do.
    package func point(for topic: ClusterManifest.Topic, excluding excluded: String? = nil) -> TopicPoint {
        for item in published where item.clusterID != excluded || item.ownerEpoch != owner?.epoch {
            guard let point = item.point else {
                // A later owner's point does not cover a topic that has never left its first cluster.
                if !topic.isRestored, !topic.clusterID.isEmpty, !item.clusterID.isEmpty, item.clusterID != topic.clusterID { continue }
                return .lost(RecoveryPoint.file(ownerEpoch: item.ownerEpoch).loss(of: "the recovery point"))
            }
            if let found = point.topics.first(where: { $0.id == topic.id }) {
                return .found(point, ends: found.ends, offsets: item.offsets[found.name] ?? [])
            }
            if point.otherTopics.contains(topic.id) { return .uncovered }
            if point.clusterID == topic.clusterID, !topic.isRestored { return .found(point, ends: [], offsets: []) }
        }
        return .uncovered
    }

    /// The groups that read a topic which the recovery point does not cover. Their entries have no offsets.
    package func groups(ofUncovered topic: ClusterManifest.Topic, excluding excluded: String?) -> [RecoveryPoint.GroupOffsets] {
        for item in published where item.clusterID != excluded || item.ownerEpoch != owner?.epoch {
            guard let point = item.point, !point.topics.contains(where: { $0.id == topic.id }) else { break }
            if point.otherTopics.contains(topic.id) { return (item.offsets[topic.name] ?? []).map(\.withoutOffsets) }
        }
        return []
    }

    /// Set if the cluster manifest of an owner that has come as far as a recovery point is lost.
    package var manifestLoss: String? {
        guard let newest = published.first,
            manifest == nil || manifest?.clusterID != newest.clusterID && newest.clusterID == source?.clusterID
        else { return nil }
        let result =
            manifest == nil
            ? "only the topics that the store lists are found" : "its newer topics count as deleted, and must be restored by id"
        return "the owner's cluster manifest is lost (\(ClusterManifest.name(ownerEpoch: newest.ownerEpoch)).a and .b), so \(result)"
    }

    /// The owner epochs of the cluster manifests that a restore into a cluster applies, the newest first.
    package func waitingManifestEpochs(for target: String) -> [UInt32] {
        let earlier = handover?.manifestEpochs ?? []
        guard source?.clusterID != target, let manifest, !earlier.contains(manifest.ownerEpoch) else { return earlier }
        return manifest.clusterID.isEmpty ? earlier : [manifest.ownerEpoch] + earlier
    }

    /// Reads the manifests of ``waitingManifestEpochs(for:)``. Blocks.
    /// - Throws: `ObjectStoreError`, `ArchiveObjectError`, `EntryCodingError`.
    package func waitingManifests(for target: String, in store: any ObjectStore) throws -> (manifests: [ClusterManifest], losses: [String])
    {
        var manifests: [ClusterManifest] = []
        var losses: [String] = []
        for epoch in waitingManifestEpochs(for: target) {
            let name = ClusterManifest.name(ownerEpoch: epoch)
            guard let file = try ManifestCopies(name, as: .cluster, in: store).newest else {
                losses.append("the settings, users, ACLs and quotas of an earlier owner are lost (\(name).a and .b)")
                continue
            }
            let manifest = try ClusterManifest(decoding: file.body)
            if manifest.clusterID != target { manifests.append(manifest) }
        }
        return (manifests, losses)
    }

    /// Makes a cluster the archive's owner. Read the inventory again afterwards, because the former owner may have changed the archive
    /// until then. Blocks.
    /// - Parameter newArchiveID: a random id, which is used if the archive has no owner.
    package func transferOwnership(to cluster: String, newArchiveID: String, at now: WallTime, in store: any ObjectStore) throws {
        if manifest == nil { try ClusterManifest.describeUnowned(current().map(\.topic), at: now, in: store) }
        try ArchiveOwner.take(from: owner, for: cluster, newArchiveID: newArchiveID, at: now, in: store)
    }

    // MARK: - Without a manifest

    /// Ignores every name that Martlet would not give to an object.
    private static func listObjects(
        in store: any ObjectStore, skipping skipped: Set<Folder>
    ) throws(ObjectStoreError) -> [Folder: [Int32: [ArchivedName]]] {
        var found: [Folder: [Int32: [ArchivedName]]] = [:]
        var pages = ListingPages("topics/", in: store)
        while let page = try pages.next() {
            for name in page {
                let parts = name.split(separator: "/")
                guard parts.count == 5, let partition = Int32(parts[3]), partition >= 0 else { continue }
                let folder = Folder(name: String(parts[1]), id: String(parts[2]))
                let place = ArchivePlace(topic: folder.name, topicID: folder.id, partition: partition)
                guard !skipped.contains(folder), let object = place.parts(of: name), place.name(of: object) == name else { continue }
                found[folder, default: [:]][partition, default: []].append(object)
            }
        }
        return found.filter { KafkaUUID($0.key.id) != nil && TopicName.problem($0.key.name) == nil }
            .mapValues { $0.mapValues { Array($0.uniqued()) } }
    }

    /// Takes the settings from the newest footer. A restore or a verification reports the objects that cannot be read here.
    private static func describe(
        _ folder: Folder, _ objects: [Int32: [ArchivedName]], in store: any ObjectStore
    ) throws -> ClusterManifest.Topic {
        var labels: [ArchiveLabel] = []
        for (partition, names) in objects.sorted(by: { $0.key < $1.key }) {
            guard let last = ArchivedName.history(names).last else { continue }
            do {
                let place = ArchivePlace(topic: folder.name, topicID: folder.id, partition: partition)
                labels.append(try ArchiveLabel.read(place.name(of: last), in: store))
            } catch {
                guard error is ArchiveObjectError || error as? ObjectStoreError == .notFound else { throw error }
            }
        }
        // A topic's partition count only grows.
        let newest = labels.max { ($0.topic.partitions, $0.segment.maxTimestamp) < ($1.topic.partitions, $1.segment.maxTimestamp) }?.topic
        var configs = newest?.configs ?? [:]
        configs[TopicConfigs.archiveOrigin.name] = nil
        let partitions = newest?.partitions ?? Int32(clamping: Int(objects.keys.max() ?? 0) + 1)
        return ClusterManifest.Topic(name: folder.name, folder: folder.name, id: folder.id, partitions: partitions, configs: configs)
    }
}
