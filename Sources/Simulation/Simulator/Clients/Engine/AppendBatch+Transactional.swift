import Environment
import KafkaRecords
import NIOCore
import Storage
import TransactionCoordinator

extension AppendBatch {
    /// Builds a transactional batch of records without keys.
    /// - Parameters:
    ///   - transaction: the transaction's number under its transactional id.
    ///   - now: the simulated time.
    static func transactional(
        _ records: [String], by producer: ProducerIdentity, sequence: Int32, in transaction: UInt64, at now: Int64
    ) -> AppendBatch {
        var options = RecordBatchBuilder.Options()
        (options.producerID, options.producerEpoch) = (producer.id, producer.epoch)
        (options.baseSequence, options.isTransactional) = (sequence, true)
        var builder = RecordBatchBuilder(options)
        let timestamp = SimulatedClock.epoch + now / 1_000_000
        do throws(RecordsError) {
            for record in records { try builder.append(key: nil, value: ByteBuffer(string: record), timestamp: timestamp) }
            var batch = AppendBatch(
                bytes: try builder.finish(), recordCount: Int32(records.count), maxTimestamp: timestamp, producerID: producer.id,
                producerEpoch: producer.epoch, baseSequence: sequence)
            (batch.isTransactional, batch.transaction) = (true, transaction)
            return batch
        } catch {
            violated("a small batch can be built: \(error)")
        }
    }
}
