import ArchiveFormat
package import ClusterMetadata
import DisplayText
package import Environment
import GroupCoordinator
import NIOCore

/// The groups' offsets in an archive: in its recovery points, in its handover, and in the groups' files.
package struct ArchivedOffsets {
    private struct File {
        /// Whether the present owner's index names it. Otherwise an earlier cluster may have left it.
        var isIndexed: Bool
        var topicID: String?
        var offsets: RecoveryPoint.GroupOffsets
    }

    private let inventory: ArchiveInventory
    /// By the topic's name in the cluster that wrote the file.
    private var files: [String: [File]] = [:]
    /// What is wrong with the files that the owner's index names, and with the others.
    private var indexedLosses: [String] = []
    private var otherLosses: [String] = []

    /// Losses that are named. The others are only counted.
    private static let lossesMax = 20

    /// Blocks.
    /// - Parameter readsFiles: false if only ``Handover/TopicOffsets/atPoint`` is needed.
    package init(_ inventory: ArchiveInventory, readsFiles: Bool, in store: any ObjectStore) throws {
        self.inventory = inventory
        // A later owner has replaced the files. Only an archive of Martlet 0.2.0 has no recovery point to use instead.
        guard readsFiles, inventory.source == inventory.owner || inventory.source == nil else { return }
        let (names, indexed, lostIndexes) = try Self.findFiles(of: inventory, in: store)
        var missing: Set<String> = []
        for (name, content) in zip(names, try store.mapConcurrently(names) { try store.readIfPresent($0) }) {
            if let content {
                add(String(buffer: content), of: name, isIndexed: indexed.contains(name) || !lostIndexes.isEmpty)
            } else if indexed.contains(name) {
                missing.insert(name)
            }
        }
        // A running owner may have deleted a group since its index was read.
        if !missing.isEmpty { missing.formIntersection(try Self.readIndexes(of: inventory, in: store).names) }
        indexedLosses += lostIndexes + missing.sorted().map { "the offset file \($0.plain()) is missing" }
    }

    /// The names of all offset files, sorted, and those of them that the owner's indexes have. Reads none of the files. Blocks.
    package static func findFiles(
        of inventory: ArchiveInventory, in store: any ObjectStore
    ) throws -> (names: [String], indexed: Set<String>, lostIndexes: [String]) {
        let (indexed, lostIndexes) = try readIndexes(of: inventory, in: store)
        return (indexed.union(try store.names(OffsetFile.prefix).filter(OffsetFile.isName)).sorted(), indexed, lostIndexes)
    }

    private static func readIndexes(of inventory: ArchiveInventory, in store: any ObjectStore) throws -> (
        names: Set<String>, losses: [String]
    ) {
        guard let owner = inventory.source else { return ([], []) }
        // Some stores leave objects out of their listing.
        let known = inventory.points.first { $0.clusterID == owner.clusterID }?.groupShards ?? []
        let shards = Set(try OffsetFileIndex.listedShards(ownerEpoch: owner.epoch, in: store)).union(known)
        let indexes = shards.sorted().map { OffsetFileIndex(shard: $0, ownerEpoch: owner.epoch) }
        let found: [Set<String>?] = try store.mapConcurrently(indexes) { try $0.names(in: store) }
        return (Set(found.flatMap { $0 ?? [] }), zip(indexes, found).filter { $0.1 == nil }.map(\.0.loss))
    }

    private mutating func add(_ text: String, of name: String, isIndexed: Bool) {
        do {
            let lines = try OffsetFileLine.read(text)
            guard let group = lines.first?.group else { throw ArchiveProblem("it names no group") }
            for (topic, lines) in Dictionary(grouping: lines, by: \.topic) {
                let offsets = lines.map(\.offset)
                files[topic, default: []].append(
                    File(isIndexed: isIndexed, topicID: lines.first?.topicID, offsets: .init(group: group, topic: topic, offsets: offsets)))
            }
        } catch {
            let loss = "\(name) is not a file of offsets: \(error)"
            if isIndexed { indexedLosses.append(loss) } else { otherLosses.append(loss) }
        }
    }

    /// - Parameter excluded: a cluster whose current recovery point does not count.
    package func offsets(of entry: ArchiveInventory.Entry, excluding excluded: String? = nil) -> Handover.TopicOffsets {
        let topic = entry.topic
        let handover = inventory.handover
        let saved = handover?.topics[Handover.key(of: topic)]
        let isOwners = topic.clusterID == inventory.source?.clusterID
        var found = saved ?? Handover.TopicOffsets()
        // The offset files of an archived topic have its other groups.
        let readers = inventory.groups(ofUncovered: topic, excluding: excluded).filter { $0.isShareGroup || !topic.isArchived }
        let known = Set(found.newest.map(\.group))
        found.newest += readers.filter { !known.contains($0.group) }
        guard topic.isArchived else { return found }
        if case .found(let point, _, let offsets) = inventory.point(for: topic, excluding: excluded) {
            found.atPoint += offsets
            // A new group may be in the point before it has a file.
            if saved == nil || point.clusterID == inventory.source?.clusterID { found.newest += offsets }
        }
        if let loss = handover?.loss, !isOwners || topic.isRestored { found.losses.append(loss) }
        // The files have a topic's name, which a later topic may have taken if this one was deleted.
        guard entry.standing == .current, isOwners || saved == nil else { return found }
        // After a restore, the files that the owner has not written belong to the earlier cluster's topics.
        let usesAll = !isOwners || handover == nil
        // A file may be older than the recreation of its topic. The manifest has a restored topic's original id, which no file has.
        let own = (files[topic.name] ?? []).filter { topic.isRestored || $0.topicID ?? topic.id == topic.id }
        found.newest += own.filter { usesAll || $0.isIndexed }.map(\.offsets)
        let others = usesAll ? otherLosses : []
        found.losses += (indexedLosses.prefix(Self.lossesMax) + others.prefix(Self.lossesMax)).prefix(Self.lossesMax)
        let more = indexedLosses.count + others.count - Self.lossesMax
        if more > 0 { found.losses.append("\(more) more offset files are missing or damaged") }
        return found
    }
}
