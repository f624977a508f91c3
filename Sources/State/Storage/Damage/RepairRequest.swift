package import Environment
package import NIOCore
package import Raft
package import RecordLog

/// What a replica requests from another replica of the partition, to find or repair damage.
package enum RepairRequest: Equatable, Sendable {
    /// The first batches in a range of offsets.
    /// - `cleanedUpTo`: the copy must be compacted at least this far. Older values and aborted records would otherwise come back.
    case records(Range<Int64>, cleanedUpTo: Int64, bytesMax: Int)
    /// A manifest that includes this Raft entry, which the requester knows to be committed.
    case manifest(including: LogPosition)
    /// The checksums of the first batches in a range of offsets. Since `FeatureLevel.replicaComparison`.
    /// - `isDisputed`: the requester has found that replicas differ, so the receiver should examine its own copy too.
    case checksums(Range<Int64>, isDisputed: Bool)
}

package enum RepairResponse: Equatable, Sendable {
    /// Verified batches. The copy has no other record between the requested offset and `end`.
    case records(ByteBuffer, end: Int64)
    case manifest(ByteBuffer)
    /// This copy is damaged too, or has never had the records.
    case noHealthyCopy
    /// The copy cannot be used now, but perhaps later.
    case unavailable
    /// See `ChecksumList`.
    case checksums([BatchChecksum], end: Int64)
    /// This replica has lost its manifest too, or its manifest is too old. A requester of an earlier release cannot decode this, and
    /// takes it for `unavailable`.
    case manifestLost(RebuildOffer)
}

/// How a core reaches the other replicas.
package protocol RepairPeers: AnyObject {
    /// - Parameter done: called once, on this core and after this call has returned.
    func send(_ request: RepairRequest, of group: RaftGroupID, to node: NodeID, done: @escaping (RepairResponse) -> Void)
}
