import Environment
import KafkaRecords
import NIOCore
import Raft
import RecordLog

/// The log entry that replaces a partition's ``MirrorProgress``. Since `FeatureLevel.mirrors`.
struct MirrorCommand: PartitionCommand {
    struct WriteKey { fileprivate init() {} }

    private let progress: MirrorProgress
    private static let kind: UInt8 = 34

    init(_ progress: MirrorProgress) { self.progress = progress }

    init?(_ frame: CommandFrame) {
        var payload = frame.payload
        guard frame.kind == Self.kind, let progress = MirrorProgress(reading: &payload), payload.readableBytes == 0 else { return nil }
        self.progress = progress
    }

    var frame: CommandFrame {
        var frame = CommandFrame(kind: Self.kind)
        progress.encode(into: &frame.payload)
        return frame
    }

    func replay(_ entry: LogEntry, in partition: PartitionState) {
        if progress.isCopying, !partition.image.mirror.isActive { begin(partition.log) }
        if progress.phase == .cutOff { ShareCommand.lowerStarts(to: progress.promotionOffset, in: partition) }
        if progress.phase == .promoted { partition.log.beginEpoch(entry.term.leaderEpoch) }
        partition[mirror: WriteKey()].replace(progress)
        partition.requireFeatureLevel(FeatureLevel.mirrors)
        // A consumer that waits past the log end may be out of range now.
        if progress.phase == .promoted { partition.waiters.wakeAll() }
    }

    /// Call it after a mirror has appended these batches at `logEnd`.
    static func noteGaps(in batches: CommittedBatches, after logEnd: Int64, in partition: PartitionState) {
        var end = logEnd
        for (header, _) in batches.headers {
            // Compaction in tiered storage may replace a producer's batch with an empty one.
            if header.baseOffset > end || header.recordCount == 0 && !header.isIdempotent {
                partition[mirror: WriteKey()].noteGap(before: header.baseOffset)
            }
            end = header.nextOffset
        }
    }

    /// Drops the epochs without records, because the source's epochs may be lower.
    private func begin(_ log: PartitionLog) {
        guard log.endOffset > 0 else { return log.restart(at: progress.firstOffset) }
        var epochs = EpochTable()
        for entry in log.epochs.entries where entry.startOffset < log.endOffset { epochs.begin(entry.epoch, at: entry.startOffset) }
        log.adoptEpochs(epochs, from: 0)
    }
}

/// The section of a partition's image for its mirror.
struct MirrorSection: Hashable, Sendable {
    private struct Content: Hashable {
        var progress: MirrorProgress
        var commits: [Int64: MirroredTransaction] = [:]
        /// The end of the last gap in the copied offsets.
        var gapEnd: Int64 = -1
    }

    /// At most one element. The array costs other partitions one word, and changes in place.
    private var content: [Content] = []
    /// At this number of producers, the older half of their last commits is forgotten.
    private static let commitsMax = 512

    init() {}

    /// nil if the partition has never been a mirror.
    var progress: MirrorProgress? { content.first?.progress }
    var isActive: Bool { !content.isEmpty && (content[0].progress.isCopying || content[0].progress.phase == .cutOff) }
    var isYielding: Bool { !content.isEmpty && content[0].progress.phase == .yielding }
    var version: UInt64 { content.isEmpty ? 0 : content[0].progress.version }
    /// The source may have had batches that never came here: at the last compaction gap, or at a forced promotion. -1 without either.
    var lastGap: Int64 {
        guard !content.isEmpty else { return -1 }
        return max(content[0].gapEnd, content[0].progress.isForced ? content[0].progress.promotionOffset : -1)
    }
    /// The last commit marker of each of the source's producers, by offset. They reveal the transactions that a forced promotion tears.
    var lastCommits: [MirroredTransaction] { content.first?.commits.values.sorted { $0.offset < $1.offset } ?? [] }

    mutating func replace(_ progress: MirrorProgress) {
        let keepsCommits = progress.isForced || isActive && progress.isCopying
        let gapEnd: Int64 = content.first?.gapEnd ?? -1
        content = [Content(progress: progress, commits: keepsCommits ? content.first?.commits ?? [:] : [:], gapEnd: gapEnd)]
    }

    mutating func noteGap(before offset: Int64) { if isActive { content[0].gapEnd = offset } }

    mutating func noteCommit(_ marker: RecordBatchHeader) {
        guard isActive else { return }
        content[0].commits[marker.producerID] = MirroredTransaction(
            producerID: marker.producerID, producerEpoch: marker.producerEpoch, offset: marker.baseOffset, timestamp: marker.maxTimestamp)
        guard content[0].commits.count >= Self.commitsMax else { return }
        for old in lastCommits.prefix(Self.commitsMax / 2) { content[0].commits[old.producerID] = nil }
    }

    func encode(into buffer: inout ByteBuffer) {
        guard let progress else { return }
        progress.encode(into: &buffer)
        MirroredTransaction.encode(lastCommits, into: &buffer)
        buffer.writeInteger(content[0].gapEnd)
    }

    init?(reading bytes: inout ByteBuffer) {
        guard let progress = MirrorProgress(reading: &bytes), let commits = MirroredTransaction.read(&bytes),
            let gapEnd = bytes.readInteger(as: Int64.self)
        else { return nil }
        content = [Content(progress: progress, commits: Dictionary(commits.map { ($0.producerID, $0) }) { $1 }, gapEnd: gapEnd)]
    }
}
