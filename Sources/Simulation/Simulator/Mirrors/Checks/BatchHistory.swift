import KafkaRecords
import NIOCore
import Storage

/// A decoded batch.
struct LoggedBatch {
    let header: RecordBatchHeader
    let bytes: ByteBuffer
    /// Empty for a marker.
    let records: [Record]
    /// Nil unless it is a transaction marker.
    let commits: Bool?

    static func all(in bytes: ByteBuffer) throws(SimulationFailure) -> [LoggedBatch] {
        var batches: [LoggedBatch] = []
        do throws(RecordsError) {
            for batch in try RecordBatch.all(in: bytes) {
                let commits: Bool? =
                    switch batch.header.isControl && batch.header.recordCount > 0 ? try batch.controlMarker() : nil {
                    case .commit: true
                    case .abort: false
                    default: nil
                    }
                let records = batch.header.isControl ? [] : try batch.records(limit: 1 << 20)
                batches.append(LoggedBatch(header: batch.header, bytes: batch.bytes, records: records, commits: commits))
            }
        } catch {
            throw SimulationFailure(.safety, "a batch does not decode: \(error)")
        }
        if let damaged = batches.first(where: { !$0.header.matchesChecksum(of: $0.bytes) }) {
            throw SimulationFailure(.safety, "the batch at offset \(damaged.header.baseOffset) has a wrong checksum")
        }
        return batches
    }

    /// The committed batches of a replica.
    static func read(_ replica: Partition, from start: Int64 = 0) throws(SimulationFailure) -> [LoggedBatch] {
        var batches: [LoggedBatch] = []
        var offset = max(start, replica.logStart)
        while offset < replica.highWatermark {
            let bytes: ByteBuffer
            do throws(StorageError) {
                var gathered = WireBytes()
                bytes = try gathered.gather(try replica.replicatedRecords(from: offset, bytesMax: 1 << 20))
            } catch {
                throw SimulationFailure(.safety, "group \(replica.group) cannot be read at offset \(offset): \(error)")
            }
            batches += try all(in: bytes)
            guard let next = batches.last?.header.nextOffset, next > offset else { break }
            offset = next
        }
        return batches
    }
}

/// Every batch that a partition has committed, including those that compaction or retention has removed since.
final class BatchHistory {
    private(set) var batches: [LoggedBatch] = []
    /// The log start offset.
    var start: Int64 = 0
    /// The offsets of the records of each producer's open transaction.
    private(set) var openTransactions: [Int64: [Int64]] = [:]
    private(set) var abortedOffsets: Set<Int64> = []

    init(_ batches: [LoggedBatch] = []) { batches.forEach(append) }

    var end: Int64 { max(start, batches.last?.header.nextOffset ?? 0) }
    var records: [Record] { batches.flatMap(\.records) }

    /// The records that are neither aborted nor in an open transaction.
    var committedRecords: [Record] {
        let hidden = abortedOffsets.union(openTransactions.values.joined())
        return records.filter { !hidden.contains($0.offset) }
    }

    func append(_ batch: LoggedBatch) {
        batches.append(batch)
        if let commits = batch.commits {
            let offsets = openTransactions.removeValue(forKey: batch.header.producerID) ?? []
            if !commits { abortedOffsets.formUnion(offsets) }
        } else if batch.header.isTransactional, !batch.records.isEmpty {
            openTransactions[batch.header.producerID, default: []] += batch.records.map(\.offset)
        }
    }

    /// Whether retention or compaction may have removed a record.
    func mayLack(_ record: Record, isCompacted: Bool) -> Bool {
        if record.offset < start { return true }
        guard isCompacted else { return false }
        return record.value == nil || abortedOffsets.contains(record.offset)
            || batches.reversed().contains { batch in
                batch.records.contains { $0.offset > record.offset && $0.key == record.key && !abortedOffsets.contains($0.offset) }
            }
    }
}

extension Record {
    /// The applications give each record a unique header, because a tombstone has no value.
    var label: String { headers.first?.value.map { String(buffer: $0) } ?? "" }
}
