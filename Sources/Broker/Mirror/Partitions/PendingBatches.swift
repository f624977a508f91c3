import DequeModule
import Environment
import KafkaRecords
import Storage

/// The fetched batches of one partition that are not proposed yet.
final class PendingBatches {
    private(set) var bytes = 0
    private(set) var proposedBytes: Int64 = 0
    private let partition: MirroredPartition
    private var batches = Deque<RecordBatch>()
    private var blockedSince: Instant?

    init(_ partition: MirroredPartition) { self.partition = partition }

    var isEmpty: Bool { batches.isEmpty }
    var firstOffset: Int64? { batches.first?.header.baseOffset }

    func append(_ batch: RecordBatch) {
        invariant(batch.header.baseOffset >= batches.last?.header.nextOffset ?? .min, "copied batches must not overlap")
        batches.append(batch)
        count(batch.header.sizeInBytes)
    }

    func removeAll() {
        count(-bytes)
        batches = []
        blockedSince = nil
    }

    /// Proposes as many as the partition accepts.
    /// - Throws: if it has accepted none for a long time.
    func propose() throws(StorageError) {
        partition.log.evictProducersIfFull()
        while let batch = batches.first {
            do throws(StorageError) {
                try partition.log.append(batch)
            } catch {
                let since = blockedSince ?? partition.now
                blockedSince = since
                guard partition.now - since >= partition.host.pacing.holdMax else { return partition.wakeAfterPause() }
                throw error
            }
            batches.removeFirst()
            blockedSince = nil
            count(-batch.header.sizeInBytes)
            proposedBytes += Int64(batch.header.sizeInBytes)
            partition.directWrites.noteCopied(batch.header, at: partition.now)
            partition.succeed()
        }
    }

    private func count(_ change: Int) {
        bytes += change
        invariant(bytes >= 0, "a batch must leave the memory budget only once")
        partition.host.countBuffered(change)
    }
}
