package import Environment
import NIOCore
import Raft
import Replication
package import Storage

/// Records how far a partition is published to another system's topic, so that the next leader continues there.
///
/// Each ``PublishingPosition`` replaces the previous one and is derived from it, so the leader proposes one at a time.
package struct PartitionPublishing {
    let partition: PartitionState

    /// Whether this node publishes the partition now.
    package var isActive: Bool {
        partition.isLeading && partition.settings.published != nil && !partition.isToBeRestored
    }

    /// nil if none is logged yet, or if the logged one belongs to another destination.
    package var position: PublishingPosition? {
        progress.position.flatMap { $0.destination == partition.settings.published?.destination ? $0 : nil }
    }

    /// The first offset that the other system is not known to have stored.
    package var publishedTo: Int64 { max(position == nil && progress.position != nil ? 0 : progress.publishedTo, partition.logStart) }

    package var activity: PublishingActivity {
        if let activity = partition.attachments[PublishingProgress.slot] as? PublishingActivity { return activity }
        let activity = PublishingActivity()
        partition.attachments[PublishingProgress.slot] = activity
        return activity
    }

    /// nil if the topic is not published.
    package var report: PublishingReport? {
        guard partition.settings.published != nil else { return nil }
        var report = PublishingReport(topic: partition.settings.topicName, counts: activity.counts)
        guard isActive else { return report }
        report.waiting = partition.highWatermark - publishedTo
        if let since = activity.arrivals.since(publishedTo) { report.oldestWaiting = partition.environment.clock.now - since }
        return report
    }

    /// Notes since when records have been waiting. Call it on every replica, once a second.
    package func noteWaiting(at now: Instant) { activity.arrivals.note(end: partition.lastStableOffset, copiedEnd: publishedTo, at: now) }

    /// nil if this node does not publish the partition.
    var status: PublishingStatus? {
        isActive ? PublishingStatus(offset: publishedTo, skipped: position?.skipped ?? 0, resetID: progress.position?.resetID ?? 0) : nil
    }

    /// Whether the topic's settings move the position. No stream may run until ``applySettings()`` has logged that.
    package var isOutdated: Bool { requiredPosition != nil }

    private var progress: PublishingProgress { partition.section(PublishingProgress.self) }

    /// The position after a change of the destination, or after a reset; nil if there is neither.
    private var requiredPosition: PublishingPosition? {
        guard let published = partition.settings.published else { return nil }
        var next = position ?? firstPosition(in: published.destination)
        if let reset = partition.settings.publishingReset, reset.id > next.resetID,
            let offset = reset.offsets[partition.settings.index]
        {
            next.offset = max(partition.logStart, min(offset, partition.lastStableOffset))
            next.skipped = 0
            next.resetID = reset.id
            return next
        }
        // An offset from an earlier feature level names no destination. Only an open stream can tell whether it still holds.
        let isInherited = progress.position == nil && progress.publishedTo > 0
        return position == nil && !isInherited ? next : nil
    }

    private func firstPosition(in destination: String) -> PublishingPosition {
        PublishingPosition(destination: destination, offset: partition.logStart, resetID: progress.position?.resetID ?? 0)
    }

    package func applySettings() {
        if let requiredPosition { propose(requiredPosition) }
    }

    /// Where a stream starts that has found this generation of the destination.
    /// - Parameter isEmpty: whether the destination has no records of the partition.
    /// - Returns: nil until that position is logged. Call it again then.
    package func start(inGeneration generation: Int64, isEmpty: Bool, layout: Int64) -> PublishingPosition? {
        guard let destination = partition.settings.published?.destination, !isOutdated, partition.isLeading, !activity.isMovingPosition
        else { return nil }
        var start = firstPosition(in: destination)
        if let position {
            if position.generation ?? generation == generation { start = position }
        } else if !isEmpty {
            start.offset = publishedTo
        }
        start.generation = generation
        start.layout = layout
        if start == position { return start }
        propose(start)
        return nil
    }

    /// - Parameter skipped: the new value of ``PublishingPosition/skipped``.
    package func notePublished(to offset: Int64, skipped: Int64) {
        guard offset > progress.publishedTo, partition.isLeading else { return }
        guard var next = position else { return }
        next.offset = offset
        next.skipped = skipped
        propose(next)
    }

    /// Counts the records that were deleted while no stream was running.
    package func noteDeleted() {
        guard let position else { return }
        notePublished(to: partition.logStart, skipped: position.skipped + partition.logStart - position.offset)
    }

    /// A stream without a logged position must start again, to log one.
    package var lacksPosition: Bool { position == nil }

    private func propose(_ position: PublishingPosition) {
        guard partition.isLeading, !activity.isMovingPosition else { return }
        activity.isMovingPosition = true
        let skipped = max(0, position.skipped - (progress.position?.skipped ?? 0))
        partition.proposeQuietly(PublishingCommand.move(position)) {
            activity.isMovingPosition = false
            if progress.position == position { activity.counts.skipped += skipped }
        }
    }
}

extension Partition {
    package var publishing: PartitionPublishing { PartitionPublishing(partition: state) }
}

/// The log entries that change ``PublishingProgress``.
enum PublishingCommand: FeatureCommand {
    typealias Section = PublishingProgress

    /// The other system has stored the records below the offset. From `FeatureLevel.archive` until `FeatureLevel.publishingPositions`.
    case notePublished(to: Int64)
    /// Replaces the position.
    indirect case move(PublishingPosition)

    private static let offsetKind: UInt8 = 8
    private static let positionKind: UInt8 = 16

    init?(_ frame: CommandFrame) {
        var payload = frame.payload
        if frame.kind == Self.offsetKind, !frame.hasPayload {
            self = .notePublished(to: frame.value)
        } else if frame.kind == Self.positionKind, let position = PublishingPosition(reading: &payload), payload.readableBytes == 0 {
            self = .move(position)
        } else {
            return nil
        }
    }

    var frame: CommandFrame {
        switch self {
        case .notePublished(let offset): return CommandFrame(kind: Self.offsetKind, value: offset)
        case .move(let position):
            var frame = CommandFrame(kind: Self.positionKind)
            position.encode(into: &frame.payload)
            return frame
        }
    }

    func replay(_ entry: LogEntry, in partition: PartitionState) -> Bool {
        switch self {
        case .notePublished(let offset):
            partition.update(PublishingProgress.self) { $0.publishedTo = max($0.publishedTo, offset) }
            partition.requireFeatureLevel(FeatureLevel.archive)
        case .move(let position):
            partition.update(PublishingProgress.self) { $0 = PublishingProgress(position) }
            partition.requireFeatureLevel(FeatureLevel.publishingPositions)
        }
        return true
    }
}

/// The section of a partition's image that says how far it is published.
struct PublishingProgress: FeatureSection {
    static let slot = SectionSlot.publishing
    static let commands: [any FeatureCommand.Type] = [PublishingCommand.self]

    /// The position's offset, if there is a position.
    fileprivate(set) var publishedTo: Int64 = 0
    /// At most one element. The array keeps the section small.
    private var positions: [PublishingPosition] = []

    var position: PublishingPosition? { positions.first }
    var formatLevel: FeatureLevel? { positions.isEmpty ? nil : .publishingPositions }

    static func describe(_ partition: PartitionState, in usage: inout PartitionUsage) {
        usage.publishing = PartitionPublishing(partition: partition).status
    }

    init() {}

    init(_ position: PublishingPosition) {
        publishedTo = position.offset
        positions = [position]
    }

    init?(reading bytes: inout ByteBuffer, at level: FeatureLevel) {
        guard level >= FeatureLevel.archive else { return }
        guard let offset = bytes.readInteger(as: Int64.self) else { return nil }
        publishedTo = offset
        guard level >= FeatureLevel.publishingPositions else { return }
        guard let count = bytes.readInteger(as: UInt8.self), count <= 1 else { return nil }
        guard count == 1 else { return }
        guard let position = PublishingPosition(reading: &bytes) else { return nil }
        positions = [position]
    }

    func encode(into buffer: inout ByteBuffer, at level: FeatureLevel) {
        if level >= FeatureLevel.archive { buffer.writeInteger(publishedTo) }
        guard level >= FeatureLevel.publishingPositions else { return }
        buffer.writeInteger(UInt8(positions.count))
        position?.encode(into: &buffer)
    }
}
