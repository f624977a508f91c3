import Environment
import KafkaRecords
import NIOCore
import RecordLog
import SimulatedDisk

/// A batch of one record, whose timestamp is 1000 plus its offset.
func batch(at offset: Int64, valueBytes: Int = 20) throws -> LogBatch {
    var options = RecordBatchBuilder.Options()
    (options.baseOffset, options.partitionLeaderEpoch) = (offset, 0)
    var builder = RecordBatchBuilder(options)
    let value = ByteBuffer(repeating: UInt8(truncatingIfNeeded: offset), count: valueBytes)
    try builder.append(key: nil, value: value, timestamp: 1000 + offset)
    return LogBatch(
        bytes: try builder.finish(), baseOffset: offset, lastOffset: offset, maxTimestamp: 1000 + offset, leaderEpoch: 0,
        applied: AppliedPosition(index: UInt64(offset) + 1, term: 0))
}

/// A log on a simulated disk that keeps no records in memory.
func emptyLog(segmentBytes: Int64 = 1000) throws -> PartitionLog {
    var configuration = LogConfiguration()
    (configuration.segmentBytes, configuration.limits.tailBytesMax, configuration.indexIntervalBytes) = (segmentBytes, 0, 200)
    let disk = SimulatedDisk(seed: 1)
    try disk.createDirectory("logs")
    return try PartitionLog.open(disk, directory: "logs/p", configuration: configuration).log
}

extension [LogBatch] {
    var bytes: ByteBuffer { reduce(into: ByteBuffer()) { $0.writeImmutableBuffer($1.bytes) } }
}
