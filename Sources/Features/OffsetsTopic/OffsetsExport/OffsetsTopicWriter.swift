import ClusterMetadata
import Coordination
import Environment
import Gateway
import KafkaRecords
import NIOCore
import Node
import PeerCalls
import Replication
import Storage

/// The only writer of the topic, for one leadership of its partition. Confined to the partition's core. Dropping the object stops it.
///
/// It first reads what the partition has. In each round it then asks the coordinators for their changes, and appends them.
final class OffsetsTopicWriter {
    /// The size of a read, and that at which a batch is appended before the round ends.
    private static let batchBytes = 256 << 10
    private static let responseMax: Duration = .seconds(5)

    let partition: RaftGroupID
    let leaderEpoch: Int32
    /// When a round last ended with all shards copied, or else when the leadership began.
    private(set) var currentAt: Instant
    /// What has last gone wrong since ``currentAt``.
    private(set) var failure: String?

    private let context: CoreContext
    private let shards: ShardPlacement
    private var contents: [RaftGroupID: ShardContents] = [:]
    /// Where reading the partition continues; nil when ``contents`` has all of it.
    private var unread: Int64? = 0
    /// The records that ``contents`` has and the partition lacks.
    private var unwritten: ArraySlice<OffsetsTopicRecord> = []
    private var unwrittenBytes = 0
    /// The shards that the round has yet to ask.
    private var waiting: [RaftGroupID] = []
    private var isInRound = false
    private var hasRoundFailed = false

    init(of partition: RaftGroupID, leaderEpoch: Int32, shards: ShardPlacement, _ context: CoreContext) {
        self.partition = partition
        self.leaderEpoch = leaderEpoch
        self.shards = shards
        self.context = context
        currentAt = context.environment.clock.now
    }

    deinit { context.environment.freeInBackground(contents) { contents = [:] } }

    /// Does nothing while the previous round lasts.
    func beginRound() {
        guard !isInRound else { return }
        isInRound = true
        hasRoundFailed = false
        waiting = shards.groups
        proceed()
    }

    private func proceed() {
        if let unread { return read(from: unread) }
        if unwrittenBytes >= Self.batchBytes || waiting.isEmpty && !unwritten.isEmpty { return appendBatch() }
        if !waiting.isEmpty { return requestChanges() }
        isInRound = false
        guard !hasRoundFailed else { return }
        currentAt = context.environment.clock.now
        failure = nil
    }

    private func note(failure cause: String) {
        hasRoundFailed = true
        failure = cause
    }

    /// The next round repeats the step that has failed.
    private func abandonRound(because cause: String) {
        note(failure: cause)
        isInRound = false
    }

    // MARK: - Reading the partition

    private func read(from position: Int64) {
        guard let local = context.engine.partition(partition) else { return abandonRound(because: "its replica is closed") }
        let offset = max(position, local.logStart)
        guard offset < local.highWatermark else {
            unread = nil
            return proceed()
        }
        let request = ReadRequest(offset: offset, bytesMax: Self.batchBytes, atLeastOneBatch: true, currentLeaderEpoch: leaderEpoch)
        context.engine.read(request, from: partition) { [weak self] result in
            switch result {
            case .success(let read): self?.load(read, from: offset)
            case .failure(let error): self?.abandonRound(because: "it cannot be read at offset \(offset): \(error.cause)")
            }
        }
    }

    private func load(_ read: ReadOutcome, from offset: Int64) {
        let limit = context.limits.recordLog.searchBytesMax
        context.gateway.runtime.runOnLane { _ -> Result<([OffsetsTopicRecord], Int64), any Error> in
            Result {
                var batches = try VisibleBatches(read, from: offset)
                var records: [OffsetsTopicRecord] = []
                while let batch = try batches.next() {
                    for record in try batch.records(limit: limit) where record.offset >= offset {
                        if let key = record.key { records.append(OffsetsTopicRecord(key: key, value: record.value)) }
                    }
                }
                return (records, batches.nextOffset)
            }
        } done: { [weak self] (result: Result<([OffsetsTopicRecord], Int64), any Error>) in
            guard let self else { return }
            switch result {
            case .failure(let error): abandonRound(because: "it cannot be read at offset \(offset): \(error)")
            case .success(let (records, next)):
                guard next > offset else { return abandonRound(because: "it has no batch at offset \(offset)") }
                remember(records[...], before: next)
            }
        }
    }

    /// Takes one slice in a turn.
    private func remember(_ records: ArraySlice<OffsetsTopicRecord>, before next: Int64) {
        for record in records.prefix(NameCursor.stepsPerTurn) {
            guard let group = OffsetRecords.group(of: record.key) else { continue }
            _ = contents[shards.group(for: group), default: ShardContents()].apply(record)
        }
        let rest = records.dropFirst(NameCursor.stepsPerTurn)
        guard rest.isEmpty else {
            let runtime = context.gateway.runtime
            _ = runtime.setTimer(at: runtime.now + .milliseconds(1)) { [weak self] in self?.remember(rest, before: next) }
            return
        }
        unread = next
        proceed()
    }

    // MARK: - Copying

    /// Asks one node about all the waiting shards that it leads.
    private func requestChanges() {
        let leaders: [NodeID?] = context.liveCluster.leaders(of: waiting).map { $0?.node }
        let asked: [RaftGroupID] = zip(waiting, leaders).filter { $0.1 == leaders[0] }.map(\.0)
        waiting = zip(waiting, leaders).filter { $0.1 != leaders[0] }.map(\.0)
        guard let node = leaders[0] else {
            note(failure: "coordinator shard \(asked[0]) has no leader")
            return proceed()
        }
        let call = GroupChangesCall(cursors: asked.map { GroupChangesCursor(shard: $0, token: contents[$0]?.token ?? 0) })
        let peerClient = context.peerClient
        context.gateway.runtime.ask(for: Self.responseMax) {
            peerClient.send(call, to: node, done: $0)
        } done: { [weak self] (response: [GroupChanges]??) in
            self?.accept((response ?? nil) ?? [], of: asked, from: node)
        }
    }

    private func accept(_ response: [GroupChanges], of asked: [RaftGroupID], from node: NodeID) {
        let byShard = Dictionary(response.map { ($0.shard, $0) }) { first, _ in first }
        for shard in asked {
            guard let changes = byShard[shard] else {
                note(failure: "node \(node) does not report the groups of coordinator shard \(shard)")
                continue
            }
            for record in contents[shard, default: ShardContents()].apply(changes) {
                unwritten.append(record)
                unwrittenBytes += record.byteCount
            }
            if changes.hasMore || contents[shard]?.isSweeping == true { waiting.append(shard) }
        }
        proceed()
    }

    private func appendBatch() {
        let time = context.environment.clock.wallTime.milliseconds
        var builder = RecordBatchBuilder(capacity: min(2 * unwrittenBytes, Self.batchBytes))
        let bytes: ByteBuffer
        do throws(RecordsError) {
            for record in unwritten {
                try builder.append(key: record.key, value: record.value, timestamp: time)
                if builder.uncompressedByteCount >= Self.batchBytes { break }
            }
            bytes = try builder.finish()
        } catch {
            return abandonRound(because: "its records cannot be encoded: \(error)")
        }
        let count = builder.recordCount
        var batch = AppendBatch(bytes: bytes, recordCount: count, maxTimestamp: time, currentLeaderEpoch: leaderEpoch)
        // The coordinators have the originals, and nobody waits for this write.
        batch.awaitsCopies = false
        context.engine.append(batch, to: partition) { [weak self] result in
            guard let self else { return }
            // Only the end of the leadership leaves the outcome unknown, and the next writer reads the partition.
            if case .failure(let error) = result { return abandonRound(because: "it cannot be written: \(error.cause)") }
            for record in unwritten.prefix(Int(count)) { unwrittenBytes -= record.byteCount }
            unwritten.removeFirst(Int(count))
            if unwritten.isEmpty { unwritten = [] }
            proceed()
        }
    }
}
