package import Environment
package import KafkaRecords
package import NIOCore
package import Raft
package import RecordLog

/// A feature's part of a partition's replicated state. It implements only the requirements that it needs.
package protocol FeatureSection: PartitionSection, Hashable, Sendable {
    static var slot: SectionSlot { get }
    /// The log entries that change the section.
    static var commands: [any FeatureCommand.Type] { get }

    /// The section of a partition that has never used the feature.
    init()
    /// nil if the bytes are invalid.
    init?(reading bytes: inout ByteBuffer, at level: FeatureLevel)
    func encode(into buffer: inout ByteBuffer, at level: FeatureLevel)
    /// Writes the same bytes as ``encode(into:at:)``. A section with a long list puts the parts that rarely change into pages.
    func encode(intoPages bytes: inout CheckpointBytes, at level: FeatureLevel)
    /// Whether the section is better stored in the format of `FeatureLevel.checkpointPages`.
    var hasPages: Bool { get }
    /// A copy that can be encoded without its log. Blocks.
    /// - Throws: `UnreadablePage`.
    func withPagesInMemory() throws -> Self
    /// The oldest format of the image that holds the content; nil if the other sections may decide.
    var formatLevel: FeatureLevel? { get }
    /// The memory that counts for ``EmbeddedEngine/observeFollowerBytes(_:)``.
    var byteCount: Int { get }

    /// Called whenever a section or the settings have changed, if the partition has this section or the feature's settings.
    func restrict(_ rules: inout AdmissionRules, settings: PartitionSettings)
    /// Whether ``EmbeddedEngine/observeRoles(for:_:)`` reports this partition.
    func followsRole(settings: PartitionSettings) -> Bool
    /// What a new leader logs first after an unclean election.
    static func noticeOfUncleanElection(in partition: PartitionState) -> (any FeatureCommand)?
    static func describe(_ partition: PartitionState, in usage: inout PartitionUsage)

    /// Called for each marker that commits a transaction.
    mutating func noteCommit(_ marker: RecordBatchHeader)
    /// Called where a copied batch shows that the source has removed earlier ones.
    mutating func noteGap(before offset: Int64)
    /// Whether the section refers to an offset that only the partition's source has reached.
    func hasOffset(past logEnd: Int64) -> Bool
    /// Called when copying ends, because new records will get the offsets after the log end.
    mutating func lowerOffsets(to logEnd: Int64)

    /// Only for the archive's section: the archived records; nil if none. The partition's log then starts where they do.
    var archivedOffsets: Range<Int64>? { get }
    /// Only for the archive's section: loads what it knows about these offsets, for the replay of one entry.
    /// - Throws: `UnreadablePage`.
    func loadPages(for offsets: ClosedRange<Int64>) throws
    /// Only for the archive's section: the end of the object that holds an offset, which must be loaded.
    func archivedObjectEnd(at offset: Int64) -> Int64?
    /// Called during replay, before the log start offset advances. The offset is loaded.
    static func deleteRecords(below offset: Int64, in partition: PartitionState)
}

extension FeatureSection {
    package static var state: ReplicatedState { slot.state }
    package var byteCount: Int { 0 }
    package func encode(intoPages bytes: inout CheckpointBytes, at level: FeatureLevel) { encode(into: &bytes.rest, at: level) }
    package var hasPages: Bool { false }
    package func withPagesInMemory() throws -> Self { self }
    package func loadPages(for offsets: ClosedRange<Int64>) throws {}
    package func restrict(_ rules: inout AdmissionRules, settings: PartitionSettings) {}
    package func followsRole(settings: PartitionSettings) -> Bool { false }
    package static func noticeOfUncleanElection(in partition: PartitionState) -> (any FeatureCommand)? { nil }
    package static func describe(_ partition: PartitionState, in usage: inout PartitionUsage) {}
    package mutating func noteCommit(_ marker: RecordBatchHeader) {}
    package mutating func noteGap(before offset: Int64) {}
    package func hasOffset(past logEnd: Int64) -> Bool { false }
    package mutating func lowerOffsets(to logEnd: Int64) {}
    package var archivedOffsets: Range<Int64>? { nil }
    package func archivedObjectEnd(at offset: Int64) -> Int64? { nil }
    package static func deleteRecords(below offset: Int64, in partition: PartitionState) {}
}

/// A log entry that changes a ``FeatureSection``.
package protocol FeatureCommand: PartitionCommand {
    /// - Returns: false if the disk is full. The state must then be unchanged, and the entry is offered again later.
    func replay(_ entry: LogEntry, in partition: PartitionState) -> Bool
    /// Whether the partition's next batches are those of a source; nil if the command has no say in that.
    var hasSource: Bool? { get }
}

/// A command of any feature.
struct FeatureEntry: Equatable {
    let command: any FeatureCommand

    static func == (left: Self, right: Self) -> Bool { left.command.equals(right.command) }
}

extension FeatureCommand {
    package var hasSource: Bool? { nil }

    fileprivate func equals(_ other: any FeatureCommand) -> Bool { self == other as? Self }
}
