// Made by schema-compiler from Schemas/Peers/Calls/Links.schema. Do not edit: change the schema and run it again.

package import Coordination
package import Environment
package import KafkaProtocol

/// Has the controller run an operation that the sender has authorized.
package struct MirrorAdminCall: PeerCall {
    package static let kind: UInt8 = 220
    package typealias Response = MirrorReply
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var operation: MirrorOperation
    package var principal: String

    package init(operation: MirrorOperation, principal: String) {
        self.operation = operation
        self.principal = principal
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let operation = try MirrorOperation(from: &reader)
        let principal = try String(from: &reader)
        self.init(operation: operation, principal: principal)
    }

    package func write(to writer: inout EntryWriter) {
        self.operation.write(to: &writer)
        self.principal.write(to: &writer)
    }
}

/// Requests the state of a link's partitions. The response lists those that the node leads.
package struct PartitionProgressCall: PeerCall {
    package static let kind: UInt8 = 221
    package typealias Response = [PartitionProgress]
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var link: String
    /// Nil for all.
    package var groups: [RaftGroupID]?

    package init(link: String, groups: [RaftGroupID]?) {
        self.link = link
        self.groups = groups
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let link = try String(from: &reader)
        let groups = try [RaftGroupID]?(from: &reader)
        self.init(link: link, groups: groups)
    }

    package func write(to writer: inout EntryWriter) {
        self.link.write(to: &writer)
        self.groups.write(to: &writer)
    }
}

/// Asks a group's coordinator whether the group has left a link's source, and has its final offsets here.
package struct GroupArrivalCall: PeerCall {
    package static let kind: UInt8 = 222
    package typealias Response = Bool
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var link: String
    package var group: String
    /// If it has, record that it runs here.
    package var moves: Bool

    package init(link: String, group: String, moves: Bool) {
        self.link = link
        self.group = group
        self.moves = moves
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let link = try String(from: &reader)
        let group = try String(from: &reader)
        let moves = try Bool(from: &reader)
        self.init(link: link, group: group, moves: moves)
    }

    package func write(to writer: inout EntryWriter) {
        self.link.write(to: &writer)
        self.group.write(to: &writer)
        self.moves.write(to: &writer)
    }
}

/// Requests the state of the groups that the node coordinates.
package struct LinkGroupsCall: PeerCall {
    package static let kind: UInt8 = 223
    package typealias Response = LinkGroups
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var link: String
    /// Copy the offsets first.
    package var refreshes: Bool

    package init(link: String, refreshes: Bool) {
        self.link = link
        self.refreshes = refreshes
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let link = try String(from: &reader)
        let refreshes = try Bool(from: &reader)
        self.init(link: link, refreshes: refreshes)
    }

    package func write(to writer: inout EntryWriter) {
        self.link.write(to: &writer)
        self.refreshes.write(to: &writer)
    }
}

/// Has a node lower the committed offsets that are past the copied records of these mirrored topics.
package struct LowerOffsetsCall: PeerCall {
    package static let kind: UInt8 = 224
    package typealias Response = LoweredOffsets
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var topics: [String]

    package init(topics: [String]) {
        self.topics = topics
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let topics = try [String](from: &reader)
        self.init(topics: topics)
    }

    package func write(to writer: inout EntryWriter) {
        self.topics.write(to: &writer)
    }
}

package struct LoweredOffsets: PeerValue, Equatable {
    /// The coordinator shards that have no such offset any more.
    package var shards: [RaftGroupID]
    package var groups: [String]

    package init(shards: [RaftGroupID] = [], groups: [String] = []) {
        self.shards = shards
        self.groups = groups
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let shards = try [RaftGroupID](from: &reader)
        let groups = try [String](from: &reader)
        self.init(shards: shards, groups: groups)
    }

    package func write(to writer: inout EntryWriter) {
        self.shards.write(to: &writer)
        self.groups.write(to: &writer)
    }
}

package struct LinkGroups: PeerValue, Equatable {
    /// The coordinator shards that the groups are complete for.
    package var shards: [RaftGroupID]
    package var groups: [LinkGroupStatus]
    /// The groups that have not moved, and whose final offsets are not here.
    package var remaining: [String]
    /// Why the groups are not complete.
    package var failure: String?
    /// The share groups that would repeat or skip records if they moved with their start offsets.
    package var inexactQueues: [String]

    package init(
        shards: [RaftGroupID] = [], groups: [LinkGroupStatus] = [], remaining: [String] = [], failure: String? = nil,
        inexactQueues: [String] = []
    ) {
        self.shards = shards
        self.groups = groups
        self.remaining = remaining
        self.failure = failure
        self.inexactQueues = inexactQueues
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let shards = try [RaftGroupID](from: &reader)
        let groups = try [LinkGroupStatus](from: &reader)
        let remaining = try [String](from: &reader)
        let failure = try String?(from: &reader)
        let inexactQueues = try reader.isAtEnd ? [] : [String](from: &reader)
        self.init(shards: shards, groups: groups, remaining: remaining, failure: failure, inexactQueues: inexactQueues)
    }

    package func write(to writer: inout EntryWriter) {
        self.shards.write(to: &writer)
        self.groups.write(to: &writer)
        self.remaining.write(to: &writer)
        self.failure.write(to: &writer)
        if self.inexactQueues != [] { self.inexactQueues.write(to: &writer) }
    }
}

package struct TransactionTrace: PeerValue, Equatable {
    package var producerID: Int64
    package var producerEpoch: Int16
    package var offset: Int64
    package var timestamp: Int64

    package init(producerID: Int64, producerEpoch: Int16, offset: Int64, timestamp: Int64) {
        self.producerID = producerID
        self.producerEpoch = producerEpoch
        self.offset = offset
        self.timestamp = timestamp
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let producerID = try Int64(from: &reader)
        let producerEpoch = try Int16(from: &reader)
        let offset = try Int64(from: &reader)
        let timestamp = try Int64(from: &reader)
        self.init(producerID: producerID, producerEpoch: producerEpoch, offset: offset, timestamp: timestamp)
    }

    package func write(to writer: inout EntryWriter) {
        self.producerID.write(to: &writer)
        self.producerEpoch.write(to: &writer)
        self.offset.write(to: &writer)
        self.timestamp.write(to: &writer)
    }
}

extension PartitionProgress: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.group = try RaftGroupID(from: &reader)
        self.leaderEpoch = try Int32(from: &reader)
        self.stage = try Stage(from: &reader)
        self.serial = try UInt64(from: &reader)
        self.end = try Int64(from: &reader)
        self.sourceEnd = try Int64(from: &reader)
        self.lag = try Int64(from: &reader)
        self.lagMilliseconds = try Int64(from: &reader)
        self.trouble = try String?(from: &reader)
        self.troubleMilliseconds = try Int64(from: &reader)
        self.openTransactions = try Int32(from: &reader)
        self.transactionalProducers = try Int32(from: &reader)
        self.divergedAt = try Int64?(from: &reader)
        self.savedFile = try String?(from: &reader)
        self.promotionOffset = try Int64?(from: &reader)
        self.lateRecords = try Int64(from: &reader)
        self.writtenBackOffset = try Int64?(from: &reader)
        self.aborted = try [TransactionTrace](from: &reader)
        self.lastCommits = try [TransactionTrace](from: &reader)
        self.directWrites = try [DirectWrite](from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.leaderEpoch.write(to: &writer)
        self.stage.write(to: &writer)
        self.serial.write(to: &writer)
        self.end.write(to: &writer)
        self.sourceEnd.write(to: &writer)
        self.lag.write(to: &writer)
        self.lagMilliseconds.write(to: &writer)
        self.trouble.write(to: &writer)
        self.troubleMilliseconds.write(to: &writer)
        self.openTransactions.write(to: &writer)
        self.transactionalProducers.write(to: &writer)
        self.divergedAt.write(to: &writer)
        self.savedFile.write(to: &writer)
        self.promotionOffset.write(to: &writer)
        self.lateRecords.write(to: &writer)
        self.writtenBackOffset.write(to: &writer)
        self.aborted.write(to: &writer)
        self.lastCommits.write(to: &writer)
        self.directWrites.write(to: &writer)
    }
}

extension DirectWrite: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.producerID = try Int64(from: &reader)
        self.ageMilliseconds = try Int64(from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.producerID.write(to: &writer)
        self.ageMilliseconds.write(to: &writer)
    }
}

extension PartitionProgress.Stage: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 0:
            self = .starting
        case 1:
            self = .running
        case 2:
            self = .drained
        case 3:
            self = .promoted
        case 4:
            self = .stopped
        case let number: throw EntryCodingError(unknownKind: number, of: "a partition progress")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .starting:
            writer.int(UInt8(0))
        case .running:
            writer.int(UInt8(1))
        case .drained:
            writer.int(UInt8(2))
        case .promoted:
            writer.int(UInt8(3))
        case .stopped:
            writer.int(UInt8(4))
        }
    }
}

/// Gives the leader of a transaction coordinator shard the final states of a source's transactional ids. `POLICY_VIOLATION`: the shard has
/// no memory for some. Since `FeatureLevel.mirroredTransactionalIDs`.
package struct AdoptTransactionsCall: PeerCall {
    package static let kind: UInt8 = 225
    package typealias Response = ErrorCode
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var shard: RaftGroupID
    package var transactions: [SourceTransaction]

    package init(shard: RaftGroupID, transactions: [SourceTransaction]) {
        self.shard = shard
        self.transactions = transactions
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let shard = try RaftGroupID(from: &reader)
        let transactions = try [SourceTransaction](from: &reader)
        self.init(shard: shard, transactions: transactions)
    }

    package func write(to writer: inout EntryWriter) {
        self.shard.write(to: &writer)
        self.transactions.write(to: &writer)
    }
}

/// A transactional id of a source that has no open transaction.
package struct SourceTransaction: PeerValue, Equatable {
    package var name: String
    package var producerID: Int64
    package var producerEpoch: Int16
    /// How its last transaction ended; nil if its producer has not begun one.
    package var isCommitted: Bool?

    package init(name: String, producerID: Int64, producerEpoch: Int16, isCommitted: Bool?) {
        self.name = name
        self.producerID = producerID
        self.producerEpoch = producerEpoch
        self.isCommitted = isCommitted
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let name = try String(from: &reader)
        let producerID = try Int64(from: &reader)
        let producerEpoch = try Int16(from: &reader)
        let isCommitted = try Bool?(from: &reader)
        self.init(name: name, producerID: producerID, producerEpoch: producerEpoch, isCommitted: isCommitted)
    }

    package func write(to writer: inout EntryWriter) {
        self.name.write(to: &writer)
        self.producerID.write(to: &writer)
        self.producerEpoch.write(to: &writer)
        self.isCommitted.write(to: &writer)
    }
}
