import AllFeatures
import ArchiveFormat
import ClusterMetadata
import Coordination
import Environment
import GroupCoordinator
import NIOCore
import Node
import Raft
import RecordLog
import Storage
import TransactionCoordinator

/// Every entry that any replica of one Raft group has applied, and a shadow replica that replays them from the start. Each real replica
/// must have the same state as the shadow at the same index.
final class CommittedLog {
    private let group: RaftGroupID
    /// The position and hash of each entry, in index order.
    private var entries: [(position: LogPosition, hash: UInt64)] = []
    private var leaders: [Term: NodeID] = [:]
    /// The hash of the shadow's state after each entry.
    private var digests: [UInt64] = []
    private var image = MetadataImage()
    /// Metadata group only: the Raft groups whose deletion is committed.
    private(set) var deletedGroups: Set<RaftGroupID> = []
    /// Coordinator shards only.
    private var groups = GroupsImage()
    private var transactions = TransactionsImage()
    private(set) var partition: Partition?
    /// Called when the shadow has replayed a new entry.
    var onCommit: (() -> Void)?
    /// The rules that the committed records of a coordinator shard have broken.
    private(set) var audit = InvariantAudit()

    init(_ group: RaftGroupID) { self.group = group }

    var lastIndex: UInt64 { UInt64(entries.count) }

    /// How many terms have had a leader.
    var electionCount: Int { leaders.count }

    /// Election safety (Raft §5.2).
    func leads(_ node: NodeID, in term: Term) throws(SimulationFailure) {
        if let other = leaders[term], other != node {
            throw SimulationFailure(.safety, "group \(group): nodes \(other) and \(node) lead in term \(term)")
        }
        leaders[term] = node
    }

    /// The leader of the newest term that has had one.
    var lastLeader: NodeID? { leaders.max { $0.key < $1.key }?.value }

    /// Whether another node leads the newest term. A deposed leader may not know this yet, and may return stale responses.
    func isDeposed(_ node: NodeID) -> Bool { lastLeader.map { $0 != node } ?? false }

    /// State machine safety (Raft §5.4.3).
    func applied(_ entry: LogEntry, by node: Int) throws(SimulationFailure) {
        let place = Int(entry.index.rawValue) - 1
        let hash = Self.hash(entry)
        guard place <= entries.count else {
            throw SimulationFailure(.safety, "group \(group): node \(node) applies \(entry.position), nobody applied what is before it")
        }
        if place < entries.count {
            guard entries[place].hash == hash else {
                throw SimulationFailure(
                    .safety, "group \(group): node \(node) applies \(entry.position), but \(entries[place].position) was applied before")
            }
            return
        }
        entries.append((entry.position, hash))
        // The shadow's work is no part of the node's turn.
        try ObjectListSteps.$current.withValue(nil) { Result { () throws(SimulationFailure) in try extendShadow(entry) } }.get()
        onCommit?()
    }

    /// Checks the state of a replica that has applied exactly up to `index` against the shadow.
    func check(_ state: ByteBuffer, at index: LogIndex, node: Int) throws(SimulationFailure) {
        guard index.rawValue > 0 else { return }
        guard index.rawValue <= lastIndex else {
            throw SimulationFailure(.safety, "group \(group): node \(node) has applied \(index), which nobody saw applied")
        }
        let digest = FNV.hash(state)
        guard digest == digests[Int(index.rawValue) - 1] else {
            throw SimulationFailure(.safety, "group \(group): the state of node \(node) at \(index) is not what its log replays to")
        }
    }

    private func extendShadow(_ entry: LogEntry) throws(SimulationFailure) {
        if group == .metadata {
            if entry.kind == .normal { try replayMetadata(entry) }
            digests.append(FNV.hash(image.encoded))
            return
        }
        if !group.isPartition {
            if group >= .firstOfTransactions {
                return try extend(&transactions, by: entry) { TransactionInvariants.check($0, on: $1, &audit) }
            }
            return try extend(&groups, by: entry) { GroupInvariants.check($0, on: $1, &audit) }
        }
        let shadow = try shadowPartition()
        guard shadow.replay([entry], at: .origin) == 1 else {
            throw SimulationFailure(.safety, "group \(group): entry \(entry.index) does not replay")
        }
        digests.append(FNV.hash(shadow.inspector.replicatedState ?? ByteBuffer()))
    }

    private func replayMetadata(_ entry: LogEntry) throws(SimulationFailure) {
        let command: MetadataCommand
        do throws(EntryCodingError) {
            command = try MetadataCommand(decoding: entry.payload)
        } catch {
            throw SimulationFailure(.safety, "metadata entry \(entry.index): \(error)")
        }
        switch command {
        case .deleteTopic(let id): deletedGroups.formUnion(image.topic(id: id)?.partitions.map(\.group) ?? [])
        case .mirror(let change): if let old = change.replacement(in: image)?.old { deletedGroups.insert(old) }
        // The step to the lowest known level waits for no node.
        case .raiseFeatureLevel(let level) where level > FeatureLevel.known.lowerBound:
            if let node = image.nodesInOrder.first(where: { !$0.features.contains(level) }) {
                throw SimulationFailure(.safety, "feature level \(level) is in force, and node \(node.id) knows \(node.features)")
            }
        default: break
        }
        image.replay(command)
    }

    /// Metadata group only: the newest committed image.
    var metadata: MetadataImage { image }

    /// Metadata group only: the cluster's current and target feature levels.
    var featureLevels: (now: FeatureLevel, next: FeatureLevel) { (image.featureLevel, image.nextFeatureLevel ?? image.featureLevel) }

    private func extend<Image: CoordinatorImage>(
        _ image: inout Image, by entry: LogEntry, check: (Image.Record, Image) -> Void
    ) throws(SimulationFailure) {
        do throws(EntryCodingError) {
            if entry.kind == .normal {
                for record in try CoordinatorEntry.read(entry.payload, as: Image.Record.self) {
                    check(record, image)
                    image.replay(record)
                }
            }
        } catch {
            throw SimulationFailure(.safety, "group \(group), entry \(entry.index): \(error)")
        }
        digests.append(FNV.hash(image.encoded))
    }

    private func shadowPartition() throws(SimulationFailure) -> Partition {
        if let partition { return partition }
        let environment = ShadowEnvironment()
        do throws(RecordLogError) {
            let opened = try PartitionLog.open(environment.disk, directory: "shadow", configuration: LogConfiguration())
            let made = Partition(
                group: group, log: opened.log, image: PartitionImage(), directory: "shadow",
                settings: PartitionSettings(
                    retentionMilliseconds: nil, retentionBytes: nil, segmentBytes: 1 << 30, segmentMilliseconds: 1 << 40),
                sections: allFeatures.compactMap { $0.partitionSection }, environment: environment, limits: Limits())
            partition = made
            return made
        } catch {
            throw SimulationFailure(.crash, "a shadow of group \(group) cannot be made: \(error)")
        }
    }

    private static func hash(_ entry: LogEntry) -> UInt64 {
        var hash = FNV()
        hash.add(entry.term.rawValue)
        hash.add(UInt64(entry.kind.rawValue))
        hash.add(entry.payload)
        return hash.value
    }
}

extension CoordinatorImage {
    /// The image with all fields encoded, regardless of the cluster's feature level.
    var encoded: ByteBuffer {
        var writer = EntryWriter(featureLevel: FeatureLevel.known.upperBound)
        encode(into: &writer)
        return writer.buffer
    }
}

extension MetadataImage {
    /// Whether the first controller has logged all that a new cluster needs.
    var isFormed: Bool { featureLevel >= FeatureLevel.known.lowerBound }
}
