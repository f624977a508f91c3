package import Coordination
package import Environment
package import KafkaProtocol

/// The state of a link's partition, as its leader reports it to other nodes.
package struct PartitionProgress: Equatable, Sendable {
    package enum Stage: Sendable {
        /// It has not compared its log with the source's yet.
        case starting
        case running, drained, promoted, stopped
    }

    package var group = RaftGroupID.metadata
    package var leaderEpoch: Int32 = 0
    package var stage = Stage.starting
    /// The `MirroredTopic.serial` that the partition has logged.
    package var serial: UInt64 = 0
    package var end: Int64 = 0
    /// -1 if it was never known.
    package var sourceEnd: Int64 = -1
    package var lag: Int64 = 0
    package var lagMilliseconds: Int64 = 0
    package var trouble: String?
    package var troubleMilliseconds: Int64 = 0
    package var openTransactions: Int32 = 0
    package var transactionalProducers: Int32 = 0
    /// The first offset whose record the source does not have.
    package var divergedAt: Int64?
    /// Where the records from ``divergedAt`` on are saved.
    package var savedFile: String?
    package var promotionOffset: Int64?
    /// The offsets that the source has past ``promotionOffset``.
    package var lateRecords: Int64 = 0
    package var writtenBackOffset: Int64?
    /// What a forced promotion has aborted, and each producer's last commit before it.
    package var aborted: [TransactionTrace] = []
    /// Until the promotion, only the newest commit.
    package var lastCommits: [TransactionTrace] = []
    /// The last few producers that have written to the source directly.
    package var directWrites: [DirectWrite] = []

    package init() {}
}

/// A producer's last write to the source that the mirror has not forwarded.
package struct DirectWrite: Equatable, Sendable {
    /// -1 for a producer without idempotence.
    package var producerID: Int64 = -1
    package var ageMilliseconds: Int64 = 0

    package init() {}
}

extension SourceAddress: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init(host: try reader.text(), port: Int(try reader.int(UInt16.self)))
    }

    package func write(to writer: inout EntryWriter) {
        writer.text(host)
        writer.int(UInt16(clamping: port))
    }
}

extension SourceSecurity: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) { self.init(try reader.settings()) }
    package func write(to writer: inout EntryWriter) { writer.settings(settings) }
}

extension KafkaUUID: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) { self = try reader.uuid() }
    package func write(to writer: inout EntryWriter) { writer.uuid(self) }
}
