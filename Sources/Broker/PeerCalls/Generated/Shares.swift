// Made by schema-compiler from Schemas/Peers/Calls/Shares.schema. Do not edit: change the schema and run it again.

package import Coordination
package import Environment
package import KafkaProtocol
package import NIOCore

/// Runs operations on partitions that the node leads. The response has a result for each; NOT_LEADER_OR_FOLLOWER asks for a retry.
package struct ShareStateCall: PeerCall {
    package static let kind: UInt8 = 210
    package typealias Response = [Result<ShareStateResult, ErrorCode>]
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var requests: [ShareStateRequest]

    package init(requests: [ShareStateRequest]) {
        self.requests = requests
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let requests = try [ShareStateRequest](from: &reader)
        self.init(requests: requests)
    }

    package func write(to writer: inout EntryWriter) {
        self.requests.write(to: &writer)
    }
}

extension ShareStateRequest: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try String(from: &reader)
        let partition = try RaftGroupID(from: &reader)
        let operation = try ShareStateOperation(from: &reader)
        self.init(group: group, partition: partition, operation: operation)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.partition.write(to: &writer)
        self.operation.write(to: &writer)
    }
}

extension ShareStateOperation: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 0:
            let epoch = try Int64(from: &reader)
            let startOffset = try Int64(from: &reader)
            self = .initialize(epoch: epoch, startOffset: startOffset)
        case 1:
            let epoch = try Int64(from: &reader)
            let startOffset = try Int64(from: &reader)
            self = .reset(epoch: epoch, startOffset: startOffset)
        case 2:
            let epoch = try Int64(from: &reader)
            self = .delete(epoch: epoch)
        case 3:
            let from = try Int64(from: &reader)
            let rangesMax = try Int32(from: &reader)
            self = .describe(from: from, rangesMax: rangesMax)
        case 4:
            let offsets = try [Int64](from: &reader)
            let isDryRun = try Bool(from: &reader)
            let isForced = try Bool(from: &reader)
            self = .redrive(offsets: offsets, isDryRun: isDryRun, isForced: isForced)
        case 8:
            let deliveries = try ByteBuffer(from: &reader)
            self = .restore(deliveries: deliveries)
        case let number: throw EntryCodingError(unknownKind: number, of: "a share state operation")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .initialize(let epoch, let startOffset):
            writer.int(UInt8(0))
            epoch.write(to: &writer)
            startOffset.write(to: &writer)
        case .reset(let epoch, let startOffset):
            writer.int(UInt8(1))
            epoch.write(to: &writer)
            startOffset.write(to: &writer)
        case .delete(let epoch):
            writer.int(UInt8(2))
            epoch.write(to: &writer)
        case .describe(let from, let rangesMax):
            writer.int(UInt8(3))
            from.write(to: &writer)
            rangesMax.write(to: &writer)
        case .redrive(let offsets, let isDryRun, let isForced):
            writer.int(UInt8(4))
            offsets.write(to: &writer)
            isDryRun.write(to: &writer)
            isForced.write(to: &writer)
        case .restore(let deliveries):
            writer.int(UInt8(8))
            deliveries.write(to: &writer)
        }
    }
}

extension ShareStateResult: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.startOffset = try Int64(from: &reader)
        self.leaderEpoch = try Int32(from: &reader)
        self.lag = try Int64(from: &reader)
        self.oldestTimestamp = try Int64(from: &reader)
        self.acquired = try Int64(from: &reader)
        self.waiting = try Int64(from: &reader)
        self.archiving = try Int64(from: &reader)
        self.failed = try Int64(from: &reader)
        self.deadLetterError = try String?(from: &reader)
        self.unfinished = try [UnfinishedRecords](from: &reader)
        self.redriven = try [RedriveOutcome](from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.startOffset.write(to: &writer)
        self.leaderEpoch.write(to: &writer)
        self.lag.write(to: &writer)
        self.oldestTimestamp.write(to: &writer)
        self.acquired.write(to: &writer)
        self.waiting.write(to: &writer)
        self.archiving.write(to: &writer)
        self.failed.write(to: &writer)
        self.deadLetterError.write(to: &writer)
        self.unfinished.write(to: &writer)
        self.redriven.write(to: &writer)
    }
}

extension UnfinishedRecords: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.firstOffset = try Int64(from: &reader)
        self.lastOffset = try Int64(from: &reader)
        self.state = try UnfinishedState(from: &reader)
        self.deliveryCount = try Int16(from: &reader)
        self.memberID = try String?(from: &reader)
        self.dueTimestamp = try Int64(from: &reader)
        self.blockedBy = try Int64(from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.firstOffset.write(to: &writer)
        self.lastOffset.write(to: &writer)
        self.state.write(to: &writer)
        self.deliveryCount.write(to: &writer)
        self.memberID.write(to: &writer)
        self.dueTimestamp.write(to: &writer)
        self.blockedBy.write(to: &writer)
    }
}

extension UnfinishedState: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 0:
            self = .available
        case 1:
            self = .acquired
        case 2:
            self = .waiting
        case 3:
            self = .archiving
        case 4:
            self = .blocked
        case let number: throw EntryCodingError(unknownKind: number, of: "a unfinished state")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .available:
            writer.int(UInt8(0))
        case .acquired:
            writer.int(UInt8(1))
        case .waiting:
            writer.int(UInt8(2))
        case .archiving:
            writer.int(UInt8(3))
        case .blocked:
            writer.int(UInt8(4))
        }
    }
}

extension RedriveOutcome: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 0:
            self = .redriven
        case 1:
            self = .alreadyUnfinished
        case 2:
            self = .notFailed
        case 3:
            self = .expired
        case 4:
            self = .stateFull
        case let number: throw EntryCodingError(unknownKind: number, of: "a redrive outcome")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .redriven:
            writer.int(UInt8(0))
        case .alreadyUnfinished:
            writer.int(UInt8(1))
        case .notFailed:
            writer.int(UInt8(2))
        case .expired:
            writer.int(UInt8(3))
        case .stateFull:
            writer.int(UInt8(4))
        }
    }
}

/// A share group's start offset in a partition.
package struct ShareStart: PeerValue, Equatable {
    package var group: String
    package var partition: RaftGroupID
    package var offset: Int64

    package init(group: String, partition: RaftGroupID, offset: Int64) {
        self.group = group
        self.partition = partition
        self.offset = offset
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try String(from: &reader)
        let partition = try RaftGroupID(from: &reader)
        let offset = try Int64(from: &reader)
        self.init(group: group, partition: partition, offset: offset)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.partition.write(to: &writer)
        self.offset.write(to: &writer)
    }
}

/// Requests the delivery state of all share groups in partitions, for a recovery point. The response is nil unless the node leads them all.
package struct ShareStatesCall: PeerCall {
    package static let kind: UInt8 = 213
    package typealias Response = [ShareSnapshot]?
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var partitions: [RaftGroupID]

    package init(partitions: [RaftGroupID]) {
        self.partitions = partitions
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let partitions = try [RaftGroupID](from: &reader)
        self.init(partitions: partitions)
    }

    package func write(to writer: inout EntryWriter) {
        self.partitions.write(to: &writer)
    }
}

/// A share group's delivery state in a partition.
package struct ShareSnapshot: PeerValue, Equatable {
    package var start: ShareStart
    /// See `SavedDeliveries`.
    package var deliveries: ByteBuffer

    package init(start: ShareStart, deliveries: ByteBuffer) {
        self.start = start
        self.deliveries = deliveries
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let start = try ShareStart(from: &reader)
        let deliveries = try ByteBuffer(from: &reader)
        self.init(start: start, deliveries: deliveries)
    }

    package func write(to writer: inout EntryWriter) {
        self.start.write(to: &writer)
        self.deliveries.write(to: &writer)
    }
}

/// Has a node deliver nothing to a member for a short time, because another partition has a last delivery for it. The response says whether
/// that delivery must still wait. Since `FeatureLevel.isolatedDeliveries`.
package struct PauseMemberCall: PeerCall {
    package static let kind: UInt8 = 215
    package typealias Response = Bool
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var group: String
    package var member: String
    /// The partition that has the last delivery.
    package var partition: RaftGroupID
    /// Tells the pauses of one leader apart.
    package var number: Int64
    /// Ends the pause instead.
    package var isOver: Bool

    package init(group: String, member: String, partition: RaftGroupID, number: Int64, isOver: Bool) {
        self.group = group
        self.member = member
        self.partition = partition
        self.number = number
        self.isOver = isOver
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try String(from: &reader)
        let member = try String(from: &reader)
        let partition = try RaftGroupID(from: &reader)
        let number = try Int64(from: &reader)
        let isOver = try Bool(from: &reader)
        self.init(group: group, member: member, partition: partition, number: number, isOver: isOver)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.member.write(to: &writer)
        self.partition.write(to: &writer)
        self.number.write(to: &writer)
        self.isOver.write(to: &writer)
    }
}
