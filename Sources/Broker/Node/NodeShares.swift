import Environment
import RecordLog
import Replication
import Storage

/// The limits that a node's cores share. None is divided by the number of cores: a busy core can use what the others leave.
struct NodeShares: Sendable {
    /// What all cores have fetched under ``SnapshotLimits/bytesPerSecond``.
    let fetched = ByteDebt()
    /// What all cores have transferred under Kafka's replication throttles.
    let throttled = (sent: ByteDebt(), fetched: ByteDebt())
    let scrubbing = ScrubPace()
    /// The open partitions.
    let partitions = NodeTotal()
    /// The partitions that divide the memory for the newest records.
    let tailHolders = NodeTotal()
    let extraProducers = ExtraProducers()
    let entries: SharedLimit
    let files: SegmentFileLimits
    let manifestReserve: ManifestReserve

    init(_ limits: Limits, cores: Int) {
        entries = SharedLimit(limits.memory.entries, cores: cores)
        files = SegmentFileLimits(limits.recordLog, cores: cores)
        manifestReserve = ManifestReserve(limits.journal)
    }
}
