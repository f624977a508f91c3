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
        options.producerID = producer.id
        options.producerEpoch = producer.epoch
        options.baseSequence = sequence
        options.isTransactional = true
        var builder = RecordBatchBuilder(options)
        let timestamp = SimulatedClock.epoch + now / 1_000_000
        do throws(RecordsError) {
            for record in records { try builder.append(key: nil, value: ByteBuffer(string: record), timestamp: timestamp) }
            var batch = AppendBatch(
                bytes: try builder.finish(), recordCount: Int32(records.count), maxTimestamp: timestamp, producerID: producer.id,
                producerEpoch: producer.epoch, baseSequence: sequence)
            batch.isTransactional = true
            batch.transaction = transaction
            return batch
        } catch {
            violated("a small batch can be built: \(error)")
        }
    }
}
