import Environment
import KafkaRecords
import NIOCore
import Storage
import TransactionCoordinator

/// A batch of records with keys. It is encoded anew for each attempt, because the leader writes the offset into the bytes that it gets.
struct KeyedBatch {
    struct Change {
        var key: String
        /// nil: a tombstone.
        var value: String?
    }

    var changes: [Change]
    var timestamp: Int64
    var producer = ProducerIdentity(id: -1, epoch: -1)
    var sequence: Int32 = -1
    /// The number of its transaction under the transactional id; nil: the batch is not transactional.
    var transaction: UInt64?

    var encoded: AppendBatch {
        var options = RecordBatchBuilder.Options()
        options.producerID = producer.id
        options.producerEpoch = producer.epoch
        options.baseSequence = sequence
        options.isTransactional = transaction != nil
        var builder = RecordBatchBuilder(options)
        do throws(RecordsError) {
            for change in changes {
                try builder.append(
                    key: ByteBuffer(string: change.key), value: change.value.map { ByteBuffer(string: $0) }, timestamp: timestamp)
            }
            var batch = AppendBatch(
                bytes: try builder.finish(), recordCount: Int32(changes.count), maxTimestamp: timestamp, producerID: producer.id,
                producerEpoch: producer.epoch, baseSequence: sequence)
            batch.isTransactional = transaction != nil
            batch.transaction = transaction
            return batch
        } catch {
            violated("a small batch can be built: \(error)")
        }
    }
}
