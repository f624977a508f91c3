package import Environment
package import KafkaRecords
package import NIOCore
import RecordLog

/// The replicated state of a partition besides its records, with one section for each part. The log's manifest has the offsets and the
/// epochs.
///
/// A restarted replica reads the image from its checkpoint, and replays the entries after it.
package struct PartitionImage: Hashable, Sendable {
    package var producers = ProducerTable()
    package internal(set) var transactions = PartitionTransactions()
    var compaction = CompactionProgress()
    var arrivals = ArrivalTimes()
    var features = FeatureSections()
    /// The feature level that the content needs. The image is never written in an older format, even by a node that has not yet learned the
    /// cluster's level, because that would lose content. Only the producers' coordinator epochs may be lost.
    package private(set) var featureLevel = FeatureLevel.first

    package init() {}

    package mutating func requireFeatureLevel(_ level: FeatureLevel) { featureLevel = max(featureLevel, level) }

    package func section<Section: FeatureSection>(_ type: Section.Type) -> Section { features[type] }

    package mutating func update<Section: FeatureSection>(_ type: Section.Type, _ change: (inout Section) -> Void) {
        features.update(type, change)
    }

    // MARK: - Changes that span sections

    /// Records a batch of an idempotent producer, and the transaction that it may begin.
    package mutating func note(_ batch: ProducerState.Batch, producer: Int64, epoch: Int16, isTransactional: Bool, number: UInt64? = nil) {
        producers.note(batch, producer: producer, epoch: epoch)
        guard isTransactional, producers.beginTransaction(of: producer, at: batch.firstOffset, number: number ?? 0) else { return }
        transactions.begin(at: batch.firstOffset)
        requireFeatureLevel(number == nil ? FeatureLevel.transactions : FeatureLevel.namedMarkers)
    }

    /// Records a transaction marker.
    package mutating func endTransaction(of marker: RecordBatchHeader, serial: UInt64, commits: Bool, coordinatorEpoch: Int32 = 0) {
        if let start = producers[marker.producerID]?.transactionStart {
            transactions.end(begunAt: start, by: marker.producerID, commits: commits, markerAt: marker.baseOffset)
        }
        producers.endTransaction(of: marker, serial: serial, coordinatorEpoch: coordinatorEpoch)
        if commits { features.updateAll { $0.noteCommit(marker) } }
        requireFeatureLevel(FeatureLevel.transactions)
    }

    /// See ``AbortIndexCommand/indexAborted``.
    package mutating func indexAborted(nextAt offset: Int64) {
        transactions.index(nextAt: offset, archivedObjectEnd: features.archivedObjectEnd(at:))
        requireFeatureLevel(FeatureLevel.abortIndex)
    }
}

// MARK: - Encoding for checkpoints and snapshots

extension PartitionImage {
    private static let versions = FormatVersions(
        since: FeatureLevel.first, FeatureLevel.compaction, FeatureLevel.transactions, FeatureLevel.archive, FeatureLevel.compactedArchive,
        FeatureLevel.abortIndex, FeatureLevel.namedMarkers, FeatureLevel.shareGroups, FeatureLevel.mirrors,
        FeatureLevel.publishingPositions, FeatureLevel.coordinatorEpochs, FeatureLevel.checkpointPages)

    /// Writes the format version, and then each section. Equal images give the same bytes, unless they have pages.
    /// - Parameter level: the cluster's feature level, which selects the format. A section writes nothing at a level that predates it.
    package func encoded(at level: FeatureLevel) -> ByteBuffer { encodedInPages(at: level).joined }

    func encodedInPages(at level: FeatureLevel) -> CheckpointBytes {
        let level = formatLevel(inClusterAt: level)
        var buffer = ByteBuffer()
        buffer.writeInteger(Int16(Self.versions.written(at: level)))
        compaction.encode(into: &buffer, at: level)
        producers.encode(into: &buffer, at: level, with: arrivals)
        transactions.encode(into: &buffer, at: level)
        var bytes = CheckpointBytes(buffer)
        features.encode(into: &bytes, at: level)
        // ``indexAborted(nextAt:)`` looks at the object of each.
        bytes.keepInMemory(transactions.aborted.lazy.map(\.firstOffset))
        return bytes
    }

    /// A copy that ``encoded(at:)`` can encode although the log has evicted pages. Blocks.
    /// - Throws: `UnreadablePage`.
    func withPagesInMemory() throws -> PartitionImage {
        var copy = self
        for slot in SectionSlot.allCases where features[slot]?.hasPages == true {
            copy.features[slot] = try features[slot]?.withPagesInMemory()
        }
        return copy
    }

    /// The later formats only add coordinator epochs and places for features. A partition that has neither keeps the format without them.
    private func formatLevel(inClusterAt level: FeatureLevel) -> FeatureLevel {
        if level >= .checkpointPages, features.hasPages { return .checkpointPages }
        let needed = features.formatLevel ?? min(max(level, featureLevel), FeatureLevel.shareGroups.previous)
        guard level >= .coordinatorEpochs, producers.states.contains(where: { $0.coordinatorEpoch != 0 }) else { return needed }
        return max(needed, .coordinatorEpochs)
    }

    /// nil if the bytes are invalid, are of a newer format, or need a feature that is not among `sections`.
    package init?(decoding bytes: ByteBuffer, sections: [any FeatureSection.Type]) {
        var bytes = bytes
        guard let version = bytes.readInteger(as: Int16.self), let level = Self.versions.level(of: Int(version)),
            let compaction = CompactionProgress(reading: &bytes, at: level),
            let (producers, arrivals) = ProducerTable.read(&bytes, at: level),
            let transactions = PartitionTransactions(reading: &bytes, at: level, open: producers.open.compactMap(\.state.transactionStart)),
            let features = FeatureSections(reading: &bytes, at: level, as: sections),
            bytes.readableBytes == 0
        else { return nil }
        featureLevel = level
        self.compaction = compaction
        self.producers = producers
        self.arrivals = arrivals
        self.transactions = transactions
        self.features = features
    }
}
