package import Environment
import KafkaRecords
package import NIOCore
import ShareDelivery

/// The replicated state of a partition besides its records, with one section for each part. The log's manifest has the offsets and the
/// epochs.
///
/// A restarted replica reads the image from its checkpoint, and replays the entries after it.
package struct PartitionImage: Hashable, Sendable {
    package internal(set) var producers = ProducerTable()
    package internal(set) var transactions = PartitionTransactions()
    package internal(set) var archive = PartitionArchive()
    var compaction = CompactionProgress()
    var publishing = PublishingProgress()
    var arrivals = ArrivalTimes()
    var shares = DeliveryTable()
    var mirror = MirrorSection()
    /// The feature level that the content needs. The image is never written in an older format, even by a node that has not yet learned the
    /// cluster's level, because that would lose content.
    private(set) var featureLevel = FeatureLevel.first

    package init() {}

    mutating func requireFeatureLevel(_ level: FeatureLevel) { featureLevel = max(featureLevel, level) }

    /// The first offset that can be read.
    /// - Parameter localStart: the first offset on the nodes' own disks.
    func logStart(onNodes localStart: Int64) -> Int64 { archive.segments.isEmpty ? localStart : archive.startOffset }

    // MARK: - Changes that span sections

    /// Records a batch of an idempotent producer, and the transaction that it may begin.
    mutating func note(_ batch: ProducerState.Batch, producer: Int64, epoch: Int16, isTransactional: Bool, number: UInt64? = nil) {
        producers.note(batch, producer: producer, epoch: epoch)
        guard isTransactional, producers.beginTransaction(of: producer, at: batch.firstOffset, number: number ?? 0) else { return }
        transactions.begin(at: batch.firstOffset)
        requireFeatureLevel(number == nil ? FeatureLevel.transactions : FeatureLevel.namedMarkers)
    }

    /// Records a transaction marker.
    mutating func endTransaction(of marker: RecordBatchHeader, serial: UInt64, commits: Bool) {
        if let start = producers[marker.producerID]?.transactionStart {
            transactions.end(begunAt: start, by: marker.producerID, commits: commits, markerAt: marker.baseOffset)
        }
        producers.endTransaction(of: marker, serial: serial)
        if commits { mirror.noteCommit(marker) }
        requireFeatureLevel(FeatureLevel.transactions)
    }

    /// See ``AbortIndexCommand/indexAborted``.
    mutating func indexAborted(nextAt offset: Int64) {
        transactions.index(nextAt: offset, archive: archive)
        requireFeatureLevel(FeatureLevel.abortIndex)
    }
}

// MARK: - Encoding for checkpoints and snapshots

extension PartitionImage {
    private static let versions = FormatVersions(
        since: FeatureLevel.first, FeatureLevel.compaction, FeatureLevel.transactions, FeatureLevel.archive, FeatureLevel.compactedArchive,
        FeatureLevel.abortIndex, FeatureLevel.namedMarkers, FeatureLevel.shareGroups, FeatureLevel.mirrors,
        FeatureLevel.publishingPositions)

    /// Writes the format version, and then each section. The same image always gives the same bytes.
    /// - Parameter level: the cluster's feature level, which selects the format. A section writes nothing at a level that predates it.
    package func encoded(at level: FeatureLevel) -> ByteBuffer {
        // A partition without share groups or a mirror keeps the format without their section.
        var level = shares.isEmpty ? min(max(level, featureLevel), FeatureLevel.shareGroups.previous) : FeatureLevel.shareGroups
        if mirror.progress != nil { level = FeatureLevel.mirrors }
        if publishing.position != nil { level = FeatureLevel.publishingPositions }
        if shares.hasStoredBacklogs { level = FeatureLevel.storedBacklogs }
        var buffer = ByteBuffer()
        buffer.writeInteger(Int16(Self.versions.written(at: level)))
        compaction.encode(into: &buffer, at: level)
        producers.encode(into: &buffer, at: level, with: arrivals)
        transactions.encode(into: &buffer, at: level)
        archive.encode(into: &buffer, at: level)
        publishing.encode(into: &buffer, at: level)
        if level >= FeatureLevel.shareGroups { shares.encode(into: &buffer) }
        if level > FeatureLevel.mirrors { buffer.writeInteger(UInt8(mirror.progress == nil ? 0 : 1)) }
        mirror.encode(into: &buffer)
        return buffer
    }

    /// nil if the bytes are invalid, or of a newer format.
    package init?(decoding bytes: ByteBuffer) {
        var bytes = bytes
        guard let version = bytes.readInteger(as: Int16.self), let level = Self.versions.level(of: Int(version)),
            let compaction = CompactionProgress(reading: &bytes, at: level),
            let (producers, arrivals) = ProducerTable.read(&bytes, at: level),
            let transactions = PartitionTransactions(reading: &bytes, at: level, open: producers.states.compactMap(\.transactionStart)),
            let archive = PartitionArchive(reading: &bytes, at: level),
            let publishing = PublishingProgress(reading: &bytes, at: level),
            let shares = level >= FeatureLevel.shareGroups ? DeliveryTable(reading: &bytes) : DeliveryTable(),
            let mirrorCount: UInt8 = level > FeatureLevel.mirrors ? bytes.readInteger() : level == FeatureLevel.mirrors ? 1 : 0,
            let mirror = mirrorCount == 1 ? MirrorSection(reading: &bytes) : MirrorSection(),
            bytes.readableBytes == 0
        else { return nil }
        featureLevel = level
        self.compaction = compaction
        self.producers = producers
        self.arrivals = arrivals
        self.transactions = transactions
        self.archive = archive
        self.publishing = publishing
        self.shares = shares
        self.mirror = mirror
    }
}
