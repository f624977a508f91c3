import Environment
import KafkaRecords
import NIOCore

/// What compaction leaves of record batches, on a disk or in the archive. First it learns the keys of the batches that were never cleaned; then it gets all
/// batches in order, from the log's start.
struct BatchCleaner {
    private let rules: CleaningRules
    private let cleanedUpTo: Int64
    private let mutant: Mutant?
    private var keys: KeyOffsets
    /// Producers with records of a transaction whose marker has not come yet.
    private var writing: Set<Int64> = []
    /// Aborted transactions that the rules may not list: those within the archived object whose batches come next.
    var alsoAborted = AbortedRanges()

    init(_ rules: CleaningRules, cleanedUpTo: Int64, mutant: Mutant?) {
        (self.rules, self.cleanedUpTo, self.mutant) = (rules, cleanedUpTo, mutant)
        keys = KeyOffsets(bytesMax: rules.keyBytesMax)
    }

    private func isAborted(_ batch: RecordBatchHeader) -> Bool { rules.aborted.contains(batch) || alsoAborted.contains(batch) }

    /// - Returns: the offset of the first record for whose key there was no memory: this cleaning ends there. Nil if all were learned.
    mutating func learn(_ batch: RecordBatch) throws(RecordsError) -> Int64? {
        guard batch.header.nextOffset > cleanedUpTo, !batch.header.isControl, !isAborted(batch.header) else { return nil }
        var end: Int64?
        try batch.forEachRecord(limit: rules.batchBytesMax) { record in
            guard record.offset >= cleanedUpTo, let key = record.key, !keys.note(key, at: record.offset) else { return true }
            end = record.offset
            return false
        }
        return end
    }

    /// - Returns: nil if nothing stays of it.
    mutating func rest(of batch: RecordBatch) throws(RecordsError) -> ByteBuffer? {
        // A marker's time begins when its transaction has no records here any more.
        let endsRecords = batch.header.isControl && writing.remove(batch.header.producerID) != nil
        if batch.header.isTransactional, !batch.header.isControl { writing.insert(batch.header.producerID) }
        if isAborted(batch.header) { return nil }
        let (horizon, overflow) = rules.now.addingReportingOverflow(rules.tombstoneMilliseconds)
        let tombstonesGo = batch.header.hasDeleteHorizon && rules.now > batch.header.baseTimestamp
        return try batch.cleaned(
            limit: rules.batchBytesMax, horizon: endsRecords ? nil : overflow ? .max : horizon,
            checksHorizon: mutant != .tombstoneStopsCompaction
        ) { record in
            let mayGo = tombstonesGo && record.offset < rules.tombstonesGoBelow
            // The end of a transaction: there are no records of it on any replica that could be taken for others' then.
            // Its time may have begun on a disk while its records stood in the archive alone: with them it stays, or a restore would abort them.
            if batch.header.isControl { return endsRecords || !mayGo }
            // From a time when the topic was not compacted: as in Kafka it has no place in it.
            guard let key = record.key else { return false }
            if let newest = keys.newest(key), newest > record.offset { return false }
            if mutant == .newestRecordCleaned, keys.newest(key) != nil { return false }
            return record.value != nil || !mayGo
        }
    }
}
