package import Environment
import KafkaProtocol
import NIOCore
package import Raft
import RecordLog
import Replication
package import ShareDelivery
package import Storage

/// A partition's delivery state for share groups, and the way to change it. Valid only while this replica leads.
package struct PartitionShares {
    let partition: PartitionState
    unowned let engine: EmbeddedEngine
    package let leaderEpoch: Int32

    /// The committed state.
    package var table: DeliveryTable { partition.section(DeliverySection.self).table }
    var producers: ProducerTable { partition.committedProducers }
    package var topic: String { partition.settings.topicName }
    package var index: Int32 { Int32(partition.settings.index) }
    package var offsets: Range<Int64> { partition.logStart..<partition.highWatermark }
    /// The records below this offset are only in tiered storage.
    package var localStart: Int64 { partition.log.startOffset }
    package var mayHaveGaps: Bool {
        partition.settings.compaction != nil || partition.cleanedUpTo > partition.logStart || partition.rules.mayHaveGaps
    }
    package var latestOffset: Int64? { partition.latestOffset }

    package func readableEnd(committedOnly: Bool) -> Int64 { partition.readableEnd(committedOnly: committedOnly) }

    /// - Parameter maySearch: if false, the lookup never blocks, and may give an approximate time.
    package func time(at offset: Int64, maySearch: Bool) -> RecordTimeLookup {
        engine.times(of: [PartitionOffset(group: partition.group, offset: offset)], searchesMax: maySearch ? 1 : 0)[0]
    }

    /// - Parameter done: called right after the command's replay, or with false when the leadership ends first.
    package func propose(_ command: DeliveryCommand, done: @escaping (Bool) -> Void) throws(StorageError) {
        let entry = ShareCommand(command)
        // Workers may go on while the disk is nearly full, but must leave the space that deleting data needs.
        do throws(ProposalRefused) {
            try partition.replica.canPropose(bytes: entry.frame.payload.readableBytes, onFullDisk: true)
        } catch {
            // Batches that fill the memory must not starve acknowledgements. The proposal reports any other obstacle.
            if case .diskFull = error { throw .diskFull }
        }
        try partition.propose(entry) { if case .success = $0 { done(true) } else { done(false) } }
    }

    /// The last proposed entry, as a point in time for ``confirmLeadership(since:_:)``.
    package var lastEntry: LogIndex { partition.replica.last }

    /// Finds out whether this replica still led after `entry` was its last. If a later entry is committed, that takes no round trip.
    package func confirmLeadership(since entry: LogIndex, _ done: @escaping (Bool) -> Void) {
        if partition.replica.applied > entry { done(true) } else { partition.replica.confirmLeadership(done) }
    }
}

/// The log entry that carries a `DeliveryCommand`. Since `FeatureLevel.shareGroups`.
struct ShareCommand: FeatureCommand {
    typealias Section = DeliverySection

    private let command: DeliveryCommand
    private let payload: ByteBuffer

    private static let kind: UInt8 = 32

    init(_ command: DeliveryCommand) {
        self.command = command
        payload = command.encoded
    }

    init?(_ frame: CommandFrame) {
        guard frame.kind == Self.kind, let command = DeliveryCommand(decoding: frame.payload) else { return nil }
        self.command = command
        payload = frame.payload
    }

    var frame: CommandFrame { CommandFrame(kind: Self.kind, payload: payload) }
    /// A busy share group always has an acknowledgement in flight.
    var delaysHousekeeping: Bool { false }

    func replay(_ entry: LogEntry, in partition: PartitionState) -> Bool {
        let before = partition.section(DeliverySection.self).table.byteCount
        partition.update(DeliverySection.self) { $0.table.replay(command) }
        let after = partition.section(DeliverySection.self).table.byteCount
        partition.countFollowerBytes(change: after - before)
        partition.requireFeatureLevel(FeatureLevel.shareGroups)
        return true
    }
}

/// The first entry after an unclean election. Since `FeatureLevel.recoveryNotices`.
///
/// The entry in which a share group chose its start offset may be lost. If the group chose again, `latest` would skip the new records.
struct ShareRecoveryCommand: FeatureCommand {
    typealias Section = DeliverySection

    /// The log start offset of the replica that continues.
    let startOffset: Int64

    private static let kind: UInt8 = 33

    init(startOffset: Int64) { self.startOffset = startOffset }

    init?(_ frame: CommandFrame) {
        guard frame.kind == Self.kind, frame.value >= 0, !frame.hasPayload else { return nil }
        startOffset = frame.value
    }

    var frame: CommandFrame { CommandFrame(kind: Self.kind, value: startOffset) }

    func replay(_ entry: LogEntry, in partition: PartitionState) -> Bool {
        partition.update(DeliverySection.self) { $0.table.startRemaining(at: startOffset) }
        return true
    }
}

/// The section of a partition's image for its share groups.
struct DeliverySection: FeatureSection {
    static let slot = SectionSlot.deliveries
    static let commands: [any FeatureCommand.Type] = [ShareCommand.self, ShareRecoveryCommand.self]

    var table = DeliveryTable()

    init() {}

    init?(reading bytes: inout ByteBuffer, at level: FeatureLevel) {
        guard let table = DeliveryTable(reading: &bytes) else { return nil }
        self.table = table
    }

    func encode(into buffer: inout ByteBuffer, at level: FeatureLevel) {
        if level >= FeatureLevel.shareGroups { table.encode(into: &buffer) }
    }

    var formatLevel: FeatureLevel? { table.hasStoredBacklogs ? .storedBacklogs : table.isEmpty ? nil : .shareGroups }
    var byteCount: Int { table.byteCount }

    func followsRole(settings: PartitionSettings) -> Bool { !table.isEmpty }
    func hasOffset(past logEnd: Int64) -> Bool { table.hasStart(past: logEnd) }
    mutating func lowerOffsets(to logEnd: Int64) { table.lowerStarts(to: logEnd) }

    /// Always logged, because the entries that create a share group's state may not be applied yet.
    static func noticeOfUncleanElection(in partition: PartitionState) -> (any FeatureCommand)? {
        ShareRecoveryCommand(startOffset: partition.logStart)
    }
}

extension DeliverySection: TableSection {
    var rowCount: Int { table.count }

    func encodeChanges(since old: DeliverySection, into buffer: inout ByteBuffer) {
        let changes = TableChanges(
            from: old.table.states.lazy.map { ($0.name, $0.value) }, to: table.states.lazy.map { ($0.name, $0.value) })
        buffer.writeInteger(UInt32(changes.removed.count))
        for name in changes.removed.flatMap({ [$0.first, $0.last] }) {
            buffer.writeInteger(UInt32(name.utf8.count))
            buffer.writeString(name)
        }
        var changed = DeliveryTable()
        for (group, state) in changes.changed { changed.update(group) { $0 = state } }
        changed.encode(into: &buffer)
    }

    mutating func applyChanges(reading bytes: inout ByteBuffer) -> Bool {
        func readName() -> String? { bytes.readLengthPrefixedSlice(as: UInt32.self).map { String(buffer: $0) } }
        guard let runCount = bytes.readInteger(as: UInt32.self) else { return false }
        for _ in 0..<runCount {
            guard let first = readName(), let last = readName() else { return false }
            for group in table.states.names(from: first, through: last) { table.update(group) { $0 = nil } }
        }
        guard let changed = DeliveryTable(reading: &bytes) else { return false }
        for (group, state) in changed.states { table.update(group) { $0 = state } }
        return true
    }
}

extension StorageEngine {
    /// The delivery state of the partition's share groups; nil unless this replica leads and serves.
    package func shares(of group: RaftGroupID) -> PartitionShares? {
        guard let embedded, let state = embedded.partition(group)?.state, let epoch = state.leaderEpoch, !state.isToBeRestored else {
            return nil
        }
        return PartitionShares(partition: state, engine: embedded, leaderEpoch: epoch)
    }
}
