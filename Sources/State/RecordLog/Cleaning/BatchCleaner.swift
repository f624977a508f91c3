import Environment
package import KafkaRecords
package import NIOCore

/// Decides which records compaction retains, on disk or in the archive. The first pass collects the keys of the batches that were never
/// compacted. The second pass filters all batches in order, from the start of the log.
package struct BatchCleaner {
    private let rules: CleaningRules
    private let cleanedUpTo: Int64
    private var keys: KeyOffsets
    /// Producers that have records in a transaction whose marker has not been seen yet.
    private var writing: Set<Int64> = []
    /// Aborted transactions that the rules may not list: those within the archived object whose batches come next.
    package var alsoAborted = AbortedRanges()

    package init(_ rules: CleaningRules, cleanedUpTo: Int64) {
        self.rules = rules
        self.cleanedUpTo = cleanedUpTo
        keys = KeyOffsets(bytesMax: rules.keyBytesMax)
    }

    private func isAborted(_ batch: RecordBatchHeader) -> Bool { rules.aborted.contains(batch) || alsoAborted.contains(batch) }

    /// Collects the keys of a batch.
    /// - Returns: the offset of the first record whose key did not fit in memory, where this compaction ends. Nil if all keys fit.
    package mutating func learn(_ batch: RecordBatch) throws(RecordsError) -> Int64? {
        guard batch.header.nextOffset > cleanedUpTo, !batch.header.isControl, !isAborted(batch.header) else { return nil }
        var end: Int64?
        try batch.forEachRecord(limit: rules.batchBytesMax) { record in
            guard record.offset >= cleanedUpTo, let key = record.key, !keys.note(key, at: record.offset) else { return true }
            end = record.offset
            return false
        }
        return end
    }

    private func hasPassed(horizon: Int64) -> Bool {
        rules.now > rules.corrections.actualDeadline(horizon, setAt: horizon &- rules.tombstoneMilliseconds)
    }

    /// The batch with only its retained records, or nil if it has none.
    package mutating func rest(of batch: RecordBatch) throws(RecordsError) -> ByteBuffer? {
        // A marker gets its delete horizon only once no records of its transaction are left.
        let endsRecords = batch.header.isControl && writing.remove(batch.header.producerID) != nil
        if batch.header.isTransactional, !batch.header.isControl { writing.insert(batch.header.producerID) }
        if isAborted(batch.header) { return nil }
        let (horizon, overflow) = rules.now.addingReportingOverflow(rules.tombstoneMilliseconds)
        let tombstonesGo = batch.header.hasDeleteHorizon && hasPassed(horizon: batch.header.baseTimestamp)
        return try batch.cleaned(limit: rules.batchBytesMax, horizon: endsRecords ? nil : overflow ? .max : horizon) { record in
            let mayGo = tombstonesGo && record.offset < rules.tombstonesGoBelow
            // A marker may be removed only when no replica has records of its transaction, which would otherwise join the next transaction.
            // The delete horizon may have been set on disk while the records were only in the archive. Keep the marker as long as they
            // exist, or a restore would abort them.
            if batch.header.isControl { return endsRecords || !mayGo }
            // A record without a key predates compaction of the topic. Remove it, as Kafka does.
            guard let key = record.key else { return false }
            if let newest = keys.newest(key), newest > record.offset { return false }
            return record.value != nil || !mayGo
        }
    }
}
