import Environment
import RecordLog
import Storage

/// Decides whether the partitions of a core delay their writes (RecordLog's `DelayedWrites`).
struct WriteDelaySwitch {
    /// A check of the free space takes the journal's lock, and on a nearly full disk a system call.
    private static let checkInterval: Duration = .seconds(1)

    private let partitionsMin: Int
    private let reserve: Int
    private var partitions: NodeTotal.Part
    private var hasSpace = false
    private var checkAt = Instant.origin

    init(_ limits: Limits, partitions: NodeTotal) {
        partitionsMin = limits.recordLog.delayingPartitionsMin
        reserve = Int(min(limits.journal.freeBytesReserve, .max / 4))
        self.partitions = NodeTotal.Part(of: partitions)
    }

    mutating func isOn(in context: CoreContext, at now: Instant) -> Bool {
        partitions.set(context.engine.count)
        guard partitions.total >= partitionsMin else { return false }
        if now >= checkAt {
            // All logs may allocate space before the next check. That must leave a good margin above the journal's reserve.
            hasSpace = context.journalHasSpace(for: reserve + partitions.total * DelayedWrites.spareBytesMax)
            checkAt = now + Self.checkInterval
        }
        return hasSpace
    }
}
