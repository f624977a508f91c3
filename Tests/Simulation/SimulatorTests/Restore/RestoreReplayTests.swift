import AllFeatures
import Environment
import KafkaRecords
import NIOCore
import Raft
import RecordLog
import SimulatedDisk
import Testing

@testable import Simulator
@testable import Storage
@testable import TieredStorage

@Suite struct RestoreReplayTests {
    @Test(arguments: [0, 17] as [Int64])
    func aRestoreThatCannotWriteItsBatchesChangesNothing(archivedEnd: Int64) throws {
        let environment = ShadowEnvironment()
        let log = try PartitionLog.open(environment.disk, directory: "p", configuration: LogConfiguration()).log
        let partition = Partition(
            group: .firstPartition, log: log, image: PartitionImage(), directory: "p",
            settings: PartitionSettings(retentionMilliseconds: nil, retentionBytes: nil, segmentBytes: 1000, segmentMilliseconds: 1000),
            sections: allFeatures.compactMap { $0.partitionSection }, environment: environment, limits: Limits())
        log.beginEpoch(9)
        // A record of the earlier cluster, and a marker that the restore adds.
        var options = RecordBatchBuilder.Options()
        options.baseOffset = archivedEnd
        options.partitionLeaderEpoch = 3
        var builder = RecordBatchBuilder(options)
        try builder.append(key: nil, value: ByteBuffer(string: "value"), timestamp: 1000)
        var batches = try builder.finish()
        batches.writeImmutableBuffer(
            try RecordBatch.endOfTransaction(
                .abort(coordinatorEpoch: 0), producerID: 5, producerEpoch: 0, timestamp: 1000, baseOffset: archivedEnd + 1, leaderEpoch: 9))
        let snapshot = PartitionSnapshot(startOffset: archivedEnd, endOffset: archivedEnd, epochs: EpochTable(), image: PartitionImage())
        let command = ArchivingCommand.restore(RestoredPartition(snapshot: snapshot, batches: batches).encoded)
        let entry = LogEntry(index: LogIndex(2), term: Term(9), kind: .normal, payload: command.frame.encoded)
        let before = partition.inspector.replicatedState

        environment.simulatedDisk.faults.lacksInodes = true
        try #require(partition.replay([entry], at: .origin) == 0)
        #expect(partition.inspector.replicatedState == before)

        environment.simulatedDisk.faults.lacksInodes = false
        #expect(partition.replay([entry], at: .origin) == 1)
        #expect(log.startOffset == archivedEnd && log.endOffset == archivedEnd + 2)
        #expect(log.epochs.entries == [.init(epoch: 3, startOffset: archivedEnd), .init(epoch: 9, startOffset: archivedEnd + 1)])
        try partition.inspector.verifySegments()
    }
}
