import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore
import Storage

/// Partitions in memory. Reads and waits are real; what else is asked is noted and answered as the test says.
final class ScriptedEngine: StorageEngine {
    private struct Partition {
        var batches: [RecordBatch] = []
        var waiters: [UInt64: (offset: Int64, notify: @Sendable () -> Void)] = [:]
        var watchers: [(id: PartitionWatch.ID, notify: @Sendable () -> Void)] = []
        var end: Int64 { batches.last?.header.nextOffset ?? 0 }
    }

    private var partitions: [RaftGroupID: Partition] = [:]
    private var nextRegistration: UInt64 = 1
    private(set) var reads = 0
    var waiterCount: Int { partitions.values.reduce(0) { $0 + $1.waiters.count } }
    var watcherCount: Int { partitions.values.reduce(0) { $0 + $1.watchers.count } }
    /// The reads, and the calls that start or cancel a wait or a watch.
    private(set) var visits = 0
    /// Called before each read, with the number of reads so far.
    var onRead: (Int) -> Void = { _ in }

    private(set) var appended: [AppendBatch] = []
    private(set) var queries: [OffsetQuery] = []
    var holdsDeletions = false
    private(set) var heldDeletions: [(Result<Int64, StorageError>) -> Void] = []
    var readFailure: StorageError?
    var appendOutcome: Result<AppendOutcome, StorageError> = .success(AppendOutcome(baseOffset: 0, logStart: 0))
    var offsetOutcome: Result<OffsetOutcome, StorageError> = .success(OffsetOutcome(offset: 7, timestamp: -1, leaderEpoch: 0))

    func create(_ group: RaftGroupID) { partitions[group] = Partition() }

    /// Adds a batch, whose base offset must be the partition's end, and wakes who waits for it.
    func put(_ batch: ByteBuffer, in group: RaftGroupID) throws {
        partitions[group]?.batches.append(try RecordBatch(parsing: batch))
        for watcher in partitions[group]?.watchers ?? [] { watcher.notify() }
        partitions[group]?.watchers = []
        let end = partitions[group]?.end ?? 0
        for (id, waiter) in (partitions[group]?.waiters ?? [:]).sorted(by: { $0.key < $1.key }) where waiter.offset < end {
            partitions[group]?.waiters[id] = nil
            waiter.notify()
        }
    }

    func read(_ request: ReadRequest, from group: RaftGroupID, done: @escaping (Result<ReadOutcome, StorageError>) -> Void) {
        reads += 1
        visits += 1
        onRead(reads)
        if let readFailure { return done(.failure(readFailure)) }
        guard let partition = partitions[group] else { return done(.failure(.notLeader(leader: nil))) }
        guard (0...partition.end).contains(request.offset) else {
            return done(.failure(.offsetOutOfRange(logStart: 0, logEnd: partition.end)))
        }
        var records = ByteBuffer()
        for batch in partition.batches where batch.header.lastOffset >= request.offset {
            let isOwed = request.atLeastOneBatch && records.readableBytes == 0
            guard isOwed || records.readableBytes + batch.header.sizeInBytes <= request.bytesMax else { break }
            records.writeImmutableBuffer(batch.bytes)
        }
        done(
            .success(
                ReadOutcome(records: .bytes(records), highWatermark: partition.end, lastStableOffset: partition.end, logStart: 0)))
    }

    func wait(
        forDataAt offset: Int64, in group: RaftGroupID, mayFollow: Bool, committedOnly: Bool, notify: @escaping @Sendable () -> Void
    ) -> UInt64? {
        visits += 1
        guard let partition = partitions[group], partition.end <= offset else { return nil }
        defer { nextRegistration += 1 }
        partitions[group]?.waiters[nextRegistration] = (offset, notify)
        return nextRegistration
    }

    func cancelWait(_ registration: UInt64, in group: RaftGroupID) {
        visits += 1
        partitions[group]?.waiters[registration] = nil
    }

    func startWatch(_ watch: PartitionWatch, in group: RaftGroupID, notify: @escaping @Sendable () -> Void) -> Bool {
        visits += 1
        guard let end = partitions[group]?.end, end == watch.highWatermark, end == watch.request.offset else { return false }
        partitions[group]?.watchers.append((watch.id, notify))
        return true
    }

    func cancelWatch(_ id: PartitionWatch.ID, in group: RaftGroupID) {
        visits += 1
        partitions[group]?.watchers.removeAll { $0.id == id }
    }

    func append(_ batch: AppendBatch, to partition: RaftGroupID, done: @escaping (Result<AppendOutcome, StorageError>) -> Void) {
        appended.append(batch)
        done(appendOutcome)
    }

    func offset(_ query: OffsetQuery, in partition: RaftGroupID, done: @escaping (Result<OffsetOutcome, StorageError>) -> Void) {
        queries.append(query)
        done(offsetOutcome)
    }

    var embedded: EmbeddedEngine? { nil }

    func usage(of group: RaftGroupID) -> PartitionUsage? {
        partitions[group].map { PartitionUsage(bytes: 0, logStart: 3, highWatermark: $0.end, segments: 1) }
    }

    func deleteRecords(before offset: Int64, in partition: RaftGroupID, done: @escaping (Result<Int64, StorageError>) -> Void) {
        if holdsDeletions { heldDeletions.append(done) } else { done(.failure(.notLeader(leader: nil))) }
    }

    // MARK: - Not asked for here

    func hasOpenTransaction(of producer: Int64, in partition: RaftGroupID, done: @escaping (Bool?) -> Void) { done(nil) }

    func endTransaction(_ end: TransactionEnd, in partition: RaftGroupID, done: @escaping (Result<Void, StorageError>) -> Void) {
        done(.failure(.notLeader(leader: nil)))
    }
    func noteRejected(_ batch: AppendBatch, in partition: RaftGroupID) {}

    func isBusy(for batch: AppendBatch, in partition: RaftGroupID) -> Bool { false }

    func producers(in partition: RaftGroupID, done: @escaping (Result<[ProducerSummary], StorageError>) -> Void) {
        done(.failure(.notLeader(leader: nil)))
    }
}
