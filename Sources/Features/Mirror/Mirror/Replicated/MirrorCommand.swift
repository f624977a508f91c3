import Environment
import KafkaRecords
import NIOCore
import Raft
import RecordLog
import Storage

/// The log entry that replaces a partition's ``MirrorProgress``. Since `FeatureLevel.mirrors`.
struct MirrorCommand: FeatureCommand {
    typealias Section = MirrorSection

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

    var hasSource: Bool? { progress.isCopying || progress.phase == .cutOff }

    func replay(_ entry: LogEntry, in partition: PartitionState) -> Bool {
        if progress.isCopying, !partition.section(MirrorSection.self).isActive { begin(partition.log) }
        if progress.phase == .cutOff { partition.updateSections { $0.lowerOffsets(to: progress.promotionOffset) } }
        if progress.phase == .promoted { partition.log.beginEpoch(entry.term.leaderEpoch) }
        partition.update(MirrorSection.self) { $0.replace(progress) }
        partition.requireFeatureLevel(FeatureLevel.mirrors)
        // A consumer that waits past the log end may be out of range now.
        if progress.phase == .promoted { partition.wakeConsumers() }
        return true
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
struct MirrorSection: FeatureSection {
    static let slot = SectionSlot.mirroring
    static let commands: [any FeatureCommand.Type] = [MirrorCommand.self]

    private struct Content: Hashable {
        var progress: MirrorProgress
        var commits: [Int64: CopiedTransaction] = [:]
        /// The end of the last gap in the copied offsets.
        var gapEnd: Int64 = -1
    }

    /// At most one element. The array keeps the section as small as one word, and changes in place.
    private var content: [Content] = []
    /// At this number of producers, the older half of their last commits is forgotten.
    private static let commitsMax = 512

    init() {}

    /// nil if the partition has never been a mirror.
    var progress: MirrorProgress? { content.first?.progress }
    var isActive: Bool { !content.isEmpty && (content[0].progress.isCopying || content[0].progress.phase == .cutOff) }
    /// The last commit marker of each of the source's producers, by offset. They reveal the transactions that a forced promotion tears.
    var lastCommits: [CopiedTransaction] { content.first?.commits.values.sorted { $0.offset < $1.offset } ?? [] }

    func restrict(_ rules: inout AdmissionRules, settings: PartitionSettings) {
        // Either the metadata or the log may be the first to say that the partition is a mirror.
        rules.hasSource = isActive || settings.mirroredSince > progress?.version ?? 0
        guard let progress else { return }
        rules.hasSourceEpochs = isActive
        rules.isClosing = progress.phase == .yielding
        rules.mayHaveGaps = true
        // The source may have had batches that never came here: at the last compaction gap, or at a forced promotion.
        rules.lastGap = max(content[0].gapEnd, progress.isForced ? progress.promotionOffset : -1)
        rules.mayLackFirstBatches = progress.isForced
    }

    func followsRole(settings: PartitionSettings) -> Bool { settings.isLinked || !content.isEmpty }

    mutating func replace(_ progress: MirrorProgress) {
        let keepsCommits = progress.isForced || isActive && progress.isCopying
        let gapEnd: Int64 = content.first?.gapEnd ?? -1
        content = [Content(progress: progress, commits: keepsCommits ? content.first?.commits ?? [:] : [:], gapEnd: gapEnd)]
    }

    mutating func noteGap(before offset: Int64) { if isActive { content[0].gapEnd = offset } }

    mutating func noteCommit(_ marker: RecordBatchHeader) {
        guard isActive else { return }
        content[0].commits[marker.producerID] = CopiedTransaction(
            producerID: marker.producerID, producerEpoch: marker.producerEpoch, offset: marker.baseOffset, timestamp: marker.maxTimestamp)
        guard content[0].commits.count >= Self.commitsMax else { return }
        for old in lastCommits.prefix(Self.commitsMax / 2) { content[0].commits[old.producerID] = nil }
    }

    var formatLevel: FeatureLevel? { content.isEmpty ? nil : .mirrors }

    func encode(into buffer: inout ByteBuffer, at level: FeatureLevel) {
        if level > FeatureLevel.mirrors { buffer.writeInteger(UInt8(content.count)) }
        guard let progress else { return }
        progress.encode(into: &buffer)
        CopiedTransaction.encode(lastCommits, into: &buffer)
        buffer.writeInteger(content[0].gapEnd)
    }

    init?(reading bytes: inout ByteBuffer, at level: FeatureLevel) {
        guard level == FeatureLevel.mirrors || bytes.readInteger(as: UInt8.self) == 1 else { return nil }
        guard let progress = MirrorProgress(reading: &bytes), let commits = CopiedTransaction.read(&bytes),
            let gapEnd = bytes.readInteger(as: Int64.self)
        else { return nil }
        content = [Content(progress: progress, commits: Dictionary(commits.map { ($0.producerID, $0) }) { $1 }, gapEnd: gapEnd)]
    }
}

extension CopiedLog {
    var isMirror: Bool { partition.rules.hasSource }
    /// As committed.
    var progress: MirrorProgress? { partition.section(MirrorSection.self).progress }
    var lastCommits: [CopiedTransaction] { partition.section(MirrorSection.self).lastCommits }

    func propose(_ progress: MirrorProgress, done: @escaping () -> Void) throws(StorageError) {
        try propose(MirrorCommand(progress), firstOffset: progress.firstOffset, done: done)
    }
}
