import KafkaRecords
import RecordLog

/// Compares a mirror's last batch with the source's. Two clusters or two topics may have used one epoch for other records, and so does a
/// topic in SeaweedMQ that was truncated.
struct LastBatchCheck {
    let own: RecordBatchHeader
    /// An import's batches begin at the fetch offset and end anywhere, so only their first records can be compared.
    let isImported: Bool

    var fetchOffset: Int64 { isImported ? own.baseOffset : own.lastOffset }

    /// - Parameter batches: the source's, from ``fetchOffset`` on.
    /// - Returns: those to append; nil if the source has other records.
    func newBatches(among batches: ArraySlice<RecordBatch>) -> ArraySlice<RecordBatch>? {
        guard let theirs = batches.first?.header, theirs.baseOffset < own.nextOffset else { return batches }
        guard isImported else { return BatchChecksum(own).matches(BatchChecksum(theirs)) ? batches.dropFirst() : nil }
        return theirs.baseOffset == own.baseOffset && theirs.baseTimestamp == own.baseTimestamp ? [] : nil
    }
}
