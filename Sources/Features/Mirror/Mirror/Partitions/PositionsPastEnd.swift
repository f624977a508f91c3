import Environment
import Storage

/// Decides which consumers may wait past the end of a mirror. One that has read further on the source must wait. One that has read an
/// earlier topic of the same name must get OFFSET_OUT_OF_RANGE, as on the source, or it would skip the new records below its position.
///
/// Only an end that the source reports *after* the fetch tells them apart. A deposed leader reports an old end, so the query waits until
/// the metadata would show its successor.
final class PositionsPastEnd {
    /// At this number, further positions wait for their turn.
    private static let countMax = 1000

    private let partition: MirroredPartition
    /// When each offset was first fetched.
    private var doubted: [Int64: Instant] = [:]
    private var rejected: (offsets: Set<Int64>, until: Instant) = ([], .origin)

    init(_ partition: MirroredPartition) { self.partition = partition }

    /// Call it for each fetch past the log end.
    func isOutOfRange(_ offset: Int64) -> Bool {
        guard let end = partition.sourceEnd, offset > end else { return false }
        if partition.now < rejected.until, rejected.offsets.contains(offset) { return true }
        if doubted[offset] == nil, doubted.count < Self.countMax { doubted[offset] = partition.now }
        return false
    }

    /// Call it periodically while the copy follows the source.
    func check() {
        guard !doubted.isEmpty, let end = partition.sourceEnd else { return }
        doubted = doubted.filter { $0.key > end }
        guard !doubted.isEmpty else { return }
        partition.refreshSource()
        let now = partition.now
        let patience = partition.host.pacing.holdMax
        let due = Set(doubted.filter { now - $0.value >= patience }.keys)
        guard !due.isEmpty else { return }
        partition.query(.end) { [weak self] found in
            guard let self else { return }
            doubted = doubted.filter { !due.contains($0.key) }
            rejected = (due.filter { $0 > found.endOffset }, partition.now + patience)
            if !rejected.offsets.isEmpty { partition.log.wakeConsumers() }
        }
    }
}
