import ClusterMetadata
import KafkaRecords

/// Checks each batch at the moment when a partition commits it.
struct CopyCheck {
    private let pair: ClusterPair
    private let partition: PairedPartition
    private let cluster: LinkedCluster

    init(_ pair: ClusterPair, _ partition: PairedPartition, in cluster: LinkedCluster) {
        self.pair = pair
        self.partition = partition
        self.cluster = cluster
    }

    func check(_ batch: LoggedBatch, after log: BatchHistory) throws(SimulationFailure) {
        let header = batch.header
        let place = "\(partition) on the \(cluster), offset \(header.baseOffset)"
        pair.note(
            "\(place) to \(header.lastOffset): epoch \(header.partitionLeaderEpoch), producer \(header.producerID)/\(header.producerEpoch), "
                + (batch.commits.map { $0 ? "commit" : "abort" } ?? "\(batch.records.map(\.label))"))
        if let last = log.batches.last(where: { $0.header.recordCount > 0 })?.header, header.recordCount > 0,
            header.partitionLeaderEpoch < last.partitionLeaderEpoch
        {
            throw SimulationFailure(
                .safety, "\(place): the epoch falls from \(last.partitionLeaderEpoch) to \(header.partitionLeaderEpoch)")
        }
        let origin = pair.other(than: cluster)
        guard cluster.phase(of: partition.topic)?.followsSource ?? false, origin.isObserved else { return }
        let original = origin.log(partition)
        let end = log.batches.last?.header.nextOffset ?? 0
        if let fault = Self.fault(in: batch, after: end, copiedFrom: original, isCompacted: partition == MirrorTopics.table) {
            throw SimulationFailure(.safety, "\(place): \(fault)")
        }
        guard header.recordCount < header.nextOffset - end else { return }
        pair.reached(partition == MirrorTopics.table ? .gapCopied : .trimmedLogCopied)
    }

    /// What is wrong with a batch that follows offset `end` in a copy of `original`.
    static func fault(in batch: LoggedBatch, after end: Int64, copiedFrom original: BatchHistory, isCompacted: Bool) -> String? {
        let header = batch.header
        guard header.nextOffset <= original.end else { return "the original ends at offset \(original.end)" }
        let covered = original.batches.reversed().prefix { $0.header.nextOffset > end }.filter { $0.header.baseOffset < header.nextOffset }
        if header.recordCount > 0 {
            guard let twin = covered.first(where: { $0.header.baseOffset == header.baseOffset }) else {
                return "the original has no batch at this offset"
            }
            guard twin.bytes == batch.bytes || isCompacted && isRemainder(batch, of: twin) else { return "it differs from the original" }
        }
        for record in covered.flatMap(\.records) where !batch.records.contains(record) && record.offset >= end {
            guard original.mayLack(record, isCompacted: isCompacted) else {
                return "the record at offset \(record.offset) was skipped"
            }
        }
        if !isCompacted, end > 0, let marker = covered.first(where: { $0.commits != nil && $0.bytes != batch.bytes }) {
            return "the marker at offset \(marker.header.baseOffset) was skipped"
        }
        return nil
    }

    /// Whether compaction can have turned `whole` into `batch`.
    private static func isRemainder(_ batch: LoggedBatch, of whole: LoggedBatch) -> Bool {
        let one = batch.header
        let other = whole.header
        return (one.lastOffset, one.partitionLeaderEpoch, one.isTransactional) == (
            other.lastOffset, other.partitionLeaderEpoch, other.isTransactional
        )
            && (one.producerID, one.producerEpoch, one.baseSequence) == (other.producerID, other.producerEpoch, other.baseSequence)
            && batch.commits == whole.commits && batch.records.allSatisfy(whole.records.contains)
    }
}
