import ClusterMetadata
import Coordination
import Environment
import GroupCoordinator
import NIOCore
import Raft
import RecordLog
import Storage
import TransactionCoordinator

/// All that was ever applied of one group, by anybody, and a shadow replica that replays it from the first entry: what every replica must
/// equal at the same index.
final class CommittedLog {
    private let group: RaftGroupID
    /// By index: where each stands, and what it is.
    private var entries: [(position: LogPosition, hash: UInt64)] = []
    private var leaders: [Term: NodeID] = [:]
    /// Of the shadow's state after the entry at each place.
    private var digests: [UInt64] = []
    private var image = MetadataImage()
    /// Of the metadata: the groups whose deletion is committed.
    private(set) var deletedGroups: Set<RaftGroupID> = []
    /// Of a coordinator shard.
    private var groups = GroupsImage()
    private var transactions = TransactionsImage()
    private var partition: Partition?

    init(_ group: RaftGroupID) { self.group = group }

    var lastIndex: UInt64 { UInt64(entries.count) }

    /// Election safety (Raft §5.2).
    func leads(_ node: NodeID, in term: Term) throws(SimulationFailure) {
        if let other = leaders[term], other != node {
            throw SimulationFailure(.safety, "group \(group): nodes \(other) and \(node) lead in term \(term)")
        }
        leaders[term] = node
    }

    /// Whether another node came to lead last. If this one led before, it may not know yet, and then says what was true then.
    func isDeposed(_ node: NodeID) -> Bool { leaders.max { $0.key < $1.key }.map { $0.value != node } ?? false }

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
        try extendShadow(entry)
    }

    /// A replica that has applied exactly `index` has this state.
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
            return group >= .firstOfTransactions ? try extend(&transactions, by: entry) : try extend(&groups, by: entry)
        }
        let shadow = try shadowPartition()
        guard shadow.replay([entry], at: .origin) == 1 else {
            throw SimulationFailure(.safety, "group \(group): entry \(entry.index) does not replay")
        }
        digests.append(FNV.hash(shadow.inspector.replicatedState))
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
        case .raiseFeatureLevel(let level):
            if let node = image.nodesInOrder.first(where: { !$0.features.contains(level) }) {
                throw SimulationFailure(.safety, "feature level \(level) is in force, and node \(node.id) knows \(node.features)")
            }
        default: break
        }
        image.replay(command)
    }

    /// Of the metadata: the newest committed image.
    var metadata: MetadataImage { image }

    /// Of the metadata: the cluster's feature level, and the one that it shall come to.
    var featureLevels: (now: Int16, next: Int16) { (image.featureLevel, image.nextFeatureLevel ?? image.featureLevel) }

    private func extend<Image: CoordinatorImage>(_ image: inout Image, by entry: LogEntry) throws(SimulationFailure) {
        do throws(EntryCodingError) {
            if entry.kind == .normal {
                for record in try CoordinatorEntry.read(entry.payload, as: Image.Record.self) { image.replay(record) }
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
                environment: environment, limits: Limits())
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
