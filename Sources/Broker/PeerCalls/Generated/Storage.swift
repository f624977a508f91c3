// Made by schema-compiler from Schemas/Peers/Calls/Storage.schema. Do not edit: change the schema and run it again.

package import Coordination
package import Environment
import NIOCore
import Raft
package import RecordLog
package import Storage

/// Reports to the leader of some partitions how far the sender has compacted its replicas.
package struct CompactedOffsetsReport: PeerNotification, Equatable {
    package static let kind: UInt8 = 135

    package var voter: VoterID
    package var partitions: [CompactedOffset]

    package init(voter: VoterID, partitions: [CompactedOffset]) {
        self.voter = voter
        self.partitions = partitions
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let voter = try VoterID(from: &reader)
        let partitions = try [CompactedOffset](from: &reader)
        self.init(voter: voter, partitions: partitions)
    }

    package func write(to writer: inout EntryWriter) {
        self.voter.write(to: &writer)
        self.partitions.write(to: &writer)
    }
}

/// The offset up to which a replica is compacted.
package struct CompactedOffset: PeerValue, Equatable {
    package var group: RaftGroupID
    package var end: Int64

    package init(group: RaftGroupID, end: Int64) {
        self.group = group
        self.end = end
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let end = try Int64(from: &reader)
        self.init(group: group, end: end)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.end.write(to: &writer)
    }
}

/// The state of the sender's disk. Nodes send it while any disk in the cluster is suspected of being slow.
package struct DiskReport: PeerNotification, Equatable {
    package static let kind: UInt8 = 150

    /// The sender's syncs are above the limit. Its peers react by measuring their own disks.
    package var isSuspect: Bool
    /// See `SlowDisks.slow`.
    package var isSlow: Bool
    /// See `SlowDisks.stalled`.
    package var isStalled: Bool
    /// The worst sync time of the last half second; nil if no probe completed in that time.
    package var latency: Duration?

    package init(isSuspect: Bool = false, isSlow: Bool = false, isStalled: Bool = false, latency: Duration? = nil) {
        self.isSuspect = isSuspect
        self.isSlow = isSlow
        self.isStalled = isStalled
        self.latency = latency
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let isSuspect = try Bool(from: &reader)
        let isSlow = try Bool(from: &reader)
        let isStalled = try Bool(from: &reader)
        let latency = try NanosecondsOrNegative.read(from: &reader)
        self.init(isSuspect: isSuspect, isSlow: isSlow, isStalled: isStalled, latency: latency)
    }

    package func write(to writer: inout EntryWriter) {
        self.isSuspect.write(to: &writer)
        self.isSlow.write(to: &writer)
        self.isStalled.write(to: &writer)
        NanosecondsOrNegative.write(self.latency, to: &writer)
    }
}

/// Whether the sender has the disk space, inodes and descriptors to write. A node repeats it while it has not, and briefly afterwards.
package struct FitnessReport: PeerNotification, Equatable {
    package static let kind: UInt8 = 155

    package var canWrite: Bool

    package init(canWrite: Bool) {
        self.canWrite = canWrite
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let canWrite = try Bool(from: &reader)
        self.init(canWrite: canWrite)
    }

    package func write(to writer: inout EntryWriter) {
        self.canWrite.write(to: &writer)
    }
}

/// Requests a healthy copy of what is damaged in the sender's replica.
package struct RepairCall: PeerCall {
    package static let kind: UInt8 = 151
    package typealias Response = RepairResponse
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var group: RaftGroupID
    package var request: RepairRequest

    package init(group: RaftGroupID, request: RepairRequest) {
        self.group = group
        self.request = request
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let request = try RepairRequest(from: &reader)
        self.init(group: group, request: request)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.request.write(to: &writer)
    }
}

extension RepairRequest: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 0:
            let offsets = try OffsetRange.read(from: &reader)
            let cleanedUpTo = try Int64(from: &reader)
            let bytesMax = try RepairByteCount.read(from: &reader)
            self = .records(offsets, cleanedUpTo: cleanedUpTo, bytesMax: bytesMax)
        case 1:
            let including = try LogPosition(from: &reader)
            self = .manifest(including: including)
        case 2:
            let offsets = try OffsetRange.read(from: &reader)
            let isDisputed = try Bool(from: &reader)
            self = .checksums(offsets, isDisputed: isDisputed)
        case let number: throw EntryCodingError(unknownKind: number, of: "a repair request")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .records(let offsets, let cleanedUpTo, let bytesMax):
            writer.int(UInt8(0))
            OffsetRange.write(offsets, to: &writer)
            cleanedUpTo.write(to: &writer)
            RepairByteCount.write(bytesMax, to: &writer)
        case .manifest(let including):
            writer.int(UInt8(1))
            including.write(to: &writer)
        case .checksums(let offsets, let isDisputed):
            writer.int(UInt8(2))
            OffsetRange.write(offsets, to: &writer)
            isDisputed.write(to: &writer)
        }
    }
}

extension RepairResponse: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 0:
            let end = try Int64(from: &reader)
            let batches = try ByteBuffer(from: &reader)
            self = .records(batches, end: end)
        case 1:
            let manifest = try ByteBuffer(from: &reader)
            self = .manifest(manifest)
        case 2:
            self = .noHealthyCopy
        case 3:
            self = .unavailable
        case 4:
            let batches = try [BatchChecksum](from: &reader)
            let end = try Int64(from: &reader)
            self = .checksums(batches, end: end)
        case 5:
            let offer = try RebuildOffer(from: &reader)
            self = .manifestLost(offer)
        case let number: throw EntryCodingError(unknownKind: number, of: "a repair response")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .records(let batches, let end):
            writer.int(UInt8(0))
            end.write(to: &writer)
            batches.write(to: &writer)
        case .manifest(let manifest):
            writer.int(UInt8(1))
            manifest.write(to: &writer)
        case .noHealthyCopy:
            writer.int(UInt8(2))
        case .unavailable:
            writer.int(UInt8(3))
        case .checksums(let batches, let end):
            writer.int(UInt8(4))
            batches.write(to: &writer)
            end.write(to: &writer)
        case .manifestLost(let offer):
            writer.int(UInt8(5))
            offer.write(to: &writer)
        }
    }
}

extension RebuildOffer: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let released = try LogPosition(from: &reader)
        let last = try LogPosition(from: &reader)
        let offsetCount = try Int64?(from: &reader)
        let isDamaged = try Bool(from: &reader)
        self.init(released: released, last: last, offsetCount: offsetCount, isDamaged: isDamaged)
    }

    package func write(to writer: inout EntryWriter) {
        self.released.write(to: &writer)
        self.last.write(to: &writer)
        self.offsetCount.write(to: &writer)
        self.isDamaged.write(to: &writer)
    }
}

extension BatchChecksum: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let offsets = try OffsetRange.read(from: &reader)
        let leaderEpoch = try Int32(from: &reader)
        let producerID = try Int64(from: &reader)
        let isTransactional = try Bool(from: &reader)
        let crc = try Int32?(from: &reader)
        self.init(offsets: offsets, leaderEpoch: leaderEpoch, producerID: producerID, isTransactional: isTransactional, crc: crc)
    }

    package func write(to writer: inout EntryWriter) {
        OffsetRange.write(self.offsets, to: &writer)
        self.leaderEpoch.write(to: &writer)
        self.producerID.write(to: &writer)
        self.isTransactional.write(to: &writer)
        self.crc.write(to: &writer)
    }
}

/// Reports to a partition's leader that a client insists on a leader epoch which the sender's replica has never had.
package struct FutureEpochReport: PeerNotification, Equatable {
    package static let kind: UInt8 = 147

    package var group: RaftGroupID
    package var epoch: Int32

    package init(group: RaftGroupID, epoch: Int32) {
        self.group = group
        self.epoch = epoch
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let epoch = try Int32(from: &reader)
        self.init(group: group, epoch: epoch)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.epoch.write(to: &writer)
    }
}

/// Asks a node to upload what waits for the archive, because the sender is about to stop. The sender repeats it with the same id until the
/// response, which counts the uploads that are still expected to succeed, is 0.
package struct ArchiveFlushCall: PeerCall {
    package static let kind: UInt8 = 180
    package typealias Response = Int32
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = false

    package var id: Int64

    package init(id: Int64) {
        self.id = id
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let id = try Int64(from: &reader)
        self.init(id: id)
    }

    package func write(to writer: inout EntryWriter) {
        self.id.write(to: &writer)
    }
}

/// Requests whether a node knows that no copy of its cluster was writing to the archive when the cluster started. Release 0.8.0 does not
/// know the call.
package struct SoleOwnerCall: PeerCall {
    package static let kind: UInt8 = 181
    package typealias Response = Bool
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package init() {}

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
    }

    package func write(to writer: inout EntryWriter) {}
}
