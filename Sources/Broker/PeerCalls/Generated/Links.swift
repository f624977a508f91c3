// Made by schema-compiler from Schemas/Peers/Calls/Links.schema. Do not edit: change the schema and run it again.

package import ClusterMetadata
package import Coordination
package import Environment
import KafkaProtocol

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

package struct LinkGroups: PeerValue, Equatable {
    /// The coordinator shards that the groups are complete for.
    package var shards: [RaftGroupID]
    package var groups: [LinkGroupStatus]
    /// The groups that have not moved, and whose final offsets are not here.
    package var remaining: [String]
    /// Why the groups are not complete.
    package var failure: String?

    package init(shards: [RaftGroupID] = [], groups: [LinkGroupStatus] = [], remaining: [String] = [], failure: String? = nil) {
        self.shards = shards
        self.groups = groups
        self.remaining = remaining
        self.failure = failure
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let shards = try [RaftGroupID](from: &reader)
        let groups = try [LinkGroupStatus](from: &reader)
        let remaining = try [String](from: &reader)
        let failure = try String?(from: &reader)
        self.init(shards: shards, groups: groups, remaining: remaining, failure: failure)
    }

    package func write(to writer: inout EntryWriter) {
        self.shards.write(to: &writer)
        self.groups.write(to: &writer)
        self.remaining.write(to: &writer)
        self.failure.write(to: &writer)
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

extension MirrorOperation: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 0:
            let link = try String(from: &reader)
            let withPartitions = try Bool(from: &reader)
            self = .status(link: link, withPartitions: withPartitions)
        case 1:
            let link = try String(from: &reader)
            let settings = try LinkSettings(from: &reader)
            let isDryRun = try Bool(from: &reader)
            self = .create(link: link, settings: settings, isDryRun: isDryRun)
        case 2:
            let link = try String(from: &reader)
            let changes = try LinkUpdate(from: &reader)
            self = .update(link: link, changes: changes)
        case 3:
            let link = try String(from: &reader)
            let topics = try [String](from: &reader)
            let options = try PromotionOptions(from: &reader)
            self = .promote(link: link, topics: topics, options: options)
        case 4:
            let link = try String(from: &reader)
            let cancels = try Bool(from: &reader)
            let isDryRun = try Bool(from: &reader)
            self = .revert(link: link, cancels: cancels, isDryRun: isDryRun)
        case 5:
            let link = try String(from: &reader)
            let topics = try [String](from: &reader)
            let bootstrap = try [SourceAddress](from: &reader)
            let security = try SourceSecurity(from: &reader)
            let isDryRun = try Bool(from: &reader)
            self = .reverse(link: link, topics: topics, bootstrap: bootstrap, security: security, isDryRun: isDryRun)
        case 6:
            let link = try String(from: &reader)
            let groups = try [String](from: &reader)
            self = .moveGroups(link: link, groups: groups)
        case 7:
            let link = try String(from: &reader)
            let topics = try [String](from: &reader)
            let isDryRun = try Bool(from: &reader)
            self = .recopy(link: link, topics: topics, isDryRun: isDryRun)
        case 8:
            let link = try String(from: &reader)
            let topics = try [String](from: &reader)
            let isDryRun = try Bool(from: &reader)
            self = .fenceSource(link: link, topics: topics, isDryRun: isDryRun)
        case 9:
            let link = try String(from: &reader)
            let deletesTopics = try Bool(from: &reader)
            let isDryRun = try Bool(from: &reader)
            self = .delete(link: link, deletesTopics: deletesTopics, isDryRun: isDryRun)
        case 10:
            let link = try String(from: &reader)
            let cluster = try String(from: &reader)
            let settings = try LinkSettings(from: &reader)
            let topics = try [TopicHandover](from: &reader)
            let isDryRun = try Bool(from: &reader)
            self = .yield(link: link, cluster: cluster, settings: settings, topics: topics, isDryRun: isDryRun)
        case 11:
            let cluster = try String(from: &reader)
            let topics = try [TopicHandover](from: &reader)
            let step = try HandoverStep(from: &reader)
            self = .handOver(cluster: cluster, topics: topics, step: step)
        case let number: throw EntryCodingError(unknownKind: number, of: "a mirror operation")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .status(let link, let withPartitions):
            writer.int(UInt8(0))
            link.write(to: &writer)
            withPartitions.write(to: &writer)
        case .create(let link, let settings, let isDryRun):
            writer.int(UInt8(1))
            link.write(to: &writer)
            settings.write(to: &writer)
            isDryRun.write(to: &writer)
        case .update(let link, let changes):
            writer.int(UInt8(2))
            link.write(to: &writer)
            changes.write(to: &writer)
        case .promote(let link, let topics, let options):
            writer.int(UInt8(3))
            link.write(to: &writer)
            topics.write(to: &writer)
            options.write(to: &writer)
        case .revert(let link, let cancels, let isDryRun):
            writer.int(UInt8(4))
            link.write(to: &writer)
            cancels.write(to: &writer)
            isDryRun.write(to: &writer)
        case .reverse(let link, let topics, let bootstrap, let security, let isDryRun):
            writer.int(UInt8(5))
            link.write(to: &writer)
            topics.write(to: &writer)
            bootstrap.write(to: &writer)
            security.write(to: &writer)
            isDryRun.write(to: &writer)
        case .moveGroups(let link, let groups):
            writer.int(UInt8(6))
            link.write(to: &writer)
            groups.write(to: &writer)
        case .recopy(let link, let topics, let isDryRun):
            writer.int(UInt8(7))
            link.write(to: &writer)
            topics.write(to: &writer)
            isDryRun.write(to: &writer)
        case .fenceSource(let link, let topics, let isDryRun):
            writer.int(UInt8(8))
            link.write(to: &writer)
            topics.write(to: &writer)
            isDryRun.write(to: &writer)
        case .delete(let link, let deletesTopics, let isDryRun):
            writer.int(UInt8(9))
            link.write(to: &writer)
            deletesTopics.write(to: &writer)
            isDryRun.write(to: &writer)
        case .yield(let link, let cluster, let settings, let topics, let isDryRun):
            writer.int(UInt8(10))
            link.write(to: &writer)
            cluster.write(to: &writer)
            settings.write(to: &writer)
            topics.write(to: &writer)
            isDryRun.write(to: &writer)
        case .handOver(let cluster, let topics, let step):
            writer.int(UInt8(11))
            cluster.write(to: &writer)
            topics.write(to: &writer)
            step.write(to: &writer)
        }
    }
}

extension LinkSettings: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.bootstrap = try [SourceAddress](from: &reader)
        self.security = try SourceSecurity(from: &reader)
        self.topics = try [String](from: &reader)
        self.excludedTopics = try [String](from: &reader)
        self.groups = try [String](from: &reader)
        self.excludedGroups = try [String](from: &reader)
        self.copiesAcls = try Bool(from: &reader)
        self.copiesQuotas = try Bool(from: &reader)
        self.forwardsWrites = try Bool(from: &reader)
        self.bytesPerSecond = try Int64(from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.bootstrap.write(to: &writer)
        self.security.write(to: &writer)
        self.topics.write(to: &writer)
        self.excludedTopics.write(to: &writer)
        self.groups.write(to: &writer)
        self.excludedGroups.write(to: &writer)
        self.copiesAcls.write(to: &writer)
        self.copiesQuotas.write(to: &writer)
        self.forwardsWrites.write(to: &writer)
        self.bytesPerSecond.write(to: &writer)
    }
}

extension LinkUpdate: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.bootstrap = try [SourceAddress]?(from: &reader)
        self.security = try SourceSecurity?(from: &reader)
        self.topics = try [String]?(from: &reader)
        self.excludedTopics = try [String]?(from: &reader)
        self.groups = try [String]?(from: &reader)
        self.excludedGroups = try [String]?(from: &reader)
        self.copiesAcls = try Bool?(from: &reader)
        self.copiesQuotas = try Bool?(from: &reader)
        self.forwardsWrites = try Bool?(from: &reader)
        self.bytesPerSecond = try Int64?(from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.bootstrap.write(to: &writer)
        self.security.write(to: &writer)
        self.topics.write(to: &writer)
        self.excludedTopics.write(to: &writer)
        self.groups.write(to: &writer)
        self.excludedGroups.write(to: &writer)
        self.copiesAcls.write(to: &writer)
        self.copiesQuotas.write(to: &writer)
        self.forwardsWrites.write(to: &writer)
        self.bytesPerSecond.write(to: &writer)
    }
}

extension PromotionOptions: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.isDryRun = try Bool(from: &reader)
        self.isForced = try Bool(from: &reader)
        self.ignoresClients = try Bool(from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.isDryRun.write(to: &writer)
        self.isForced.write(to: &writer)
        self.ignoresClients.write(to: &writer)
    }
}

extension TopicHandover: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.name = try String(from: &reader)
        self.id = try KafkaUUID(from: &reader)
        self.sourceID = try KafkaUUID(from: &reader)
        self.phase = try MirrorPhase(from: &reader)
        self.serial = try UInt64(from: &reader)
        self.partitionCount = try Int32(from: &reader)
        self.isBusy = try Bool(from: &reader)
        self.savedRecords = try [String](from: &reader)
        self.hasFinalOffsets = try Bool(from: &reader)
        self.failure = try String(from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.name.write(to: &writer)
        self.id.write(to: &writer)
        self.sourceID.write(to: &writer)
        self.phase.write(to: &writer)
        self.serial.write(to: &writer)
        self.partitionCount.write(to: &writer)
        self.isBusy.write(to: &writer)
        self.savedRecords.write(to: &writer)
        self.hasFinalOffsets.write(to: &writer)
        self.failure.write(to: &writer)
    }
}

extension MirrorReply: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.code = try ErrorCode(from: &reader)
        self.message = try String(from: &reader)
        self.topics = try [String](from: &reader)
        self.findings = try [MirrorFinding](from: &reader)
        self.links = try [LinkStatus](from: &reader)
        self.handovers = try [TopicHandover](from: &reader)
        self.remainingGroups = try [String](from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.code.write(to: &writer)
        self.message.write(to: &writer)
        self.topics.write(to: &writer)
        self.findings.write(to: &writer)
        self.links.write(to: &writer)
        self.handovers.write(to: &writer)
        self.remainingGroups.write(to: &writer)
    }
}

extension LinkStatus: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.name = try String(from: &reader)
        self.bootstrap = try [String](from: &reader)
        self.sourceClusterID = try String(from: &reader)
        self.isSourceMartlet = try Bool(from: &reader)
        self.state = try String(from: &reader)
        self.sourceError = try String(from: &reader)
        self.topicPatterns = try [String](from: &reader)
        self.excludedTopics = try [String](from: &reader)
        self.groupPatterns = try [String](from: &reader)
        self.excludedGroups = try [String](from: &reader)
        self.copiesAcls = try Bool(from: &reader)
        self.copiesQuotas = try Bool(from: &reader)
        self.forwardsWrites = try Bool(from: &reader)
        self.bytesPerSecond = try Int64(from: &reader)
        self.topics = try [LinkTopicStatus](from: &reader)
        self.groups = try [LinkGroupStatus](from: &reader)
        self.findings = try [MirrorFinding](from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.name.write(to: &writer)
        self.bootstrap.write(to: &writer)
        self.sourceClusterID.write(to: &writer)
        self.isSourceMartlet.write(to: &writer)
        self.state.write(to: &writer)
        self.sourceError.write(to: &writer)
        self.topicPatterns.write(to: &writer)
        self.excludedTopics.write(to: &writer)
        self.groupPatterns.write(to: &writer)
        self.excludedGroups.write(to: &writer)
        self.copiesAcls.write(to: &writer)
        self.copiesQuotas.write(to: &writer)
        self.forwardsWrites.write(to: &writer)
        self.bytesPerSecond.write(to: &writer)
        self.topics.write(to: &writer)
        self.groups.write(to: &writer)
        self.findings.write(to: &writer)
    }
}

extension LinkTopicStatus: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.name = try String(from: &reader)
        self.state = try String(from: &reader)
        self.partitionCount = try Int32(from: &reader)
        self.lagRecords = try Int64(from: &reader)
        self.lagMilliseconds = try Int64(from: &reader)
        self.partitions = try [LinkPartitionStatus](from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.name.write(to: &writer)
        self.state.write(to: &writer)
        self.partitionCount.write(to: &writer)
        self.lagRecords.write(to: &writer)
        self.lagMilliseconds.write(to: &writer)
        self.partitions.write(to: &writer)
    }
}

extension LinkPartitionStatus: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.partition = try Int32(from: &reader)
        self.endOffset = try Int64(from: &reader)
        self.sourceEndOffset = try Int64(from: &reader)
        self.promotionOffset = try Int64(from: &reader)
        self.lagRecords = try Int64(from: &reader)
        self.lagMilliseconds = try Int64(from: &reader)
        self.problem = try String(from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.partition.write(to: &writer)
        self.endOffset.write(to: &writer)
        self.sourceEndOffset.write(to: &writer)
        self.promotionOffset.write(to: &writer)
        self.lagRecords.write(to: &writer)
        self.lagMilliseconds.write(to: &writer)
        self.problem.write(to: &writer)
    }
}

extension LinkGroupStatus: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.name = try String(from: &reader)
        self.state = try State(from: &reader)
        self.hasFailed = try Bool(from: &reader)
        self.detail = try String(from: &reader)
        self.sourceMembers = try [String](from: &reader)
        self.topics = try [String](from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.name.write(to: &writer)
        self.state.write(to: &writer)
        self.hasFailed.write(to: &writer)
        self.detail.write(to: &writer)
        self.sourceMembers.write(to: &writer)
        self.topics.write(to: &writer)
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
    }
}

extension MirrorFinding: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let severity = try Severity(from: &reader)
        let code = try String(from: &reader)
        let text = try String(from: &reader)
        let remedy = try String(from: &reader)
        self.init(severity, code, text, remedy: remedy)
    }

    package func write(to writer: inout EntryWriter) {
        self.severity.write(to: &writer)
        self.code.write(to: &writer)
        self.text.write(to: &writer)
        self.remedy.write(to: &writer)
    }
}

extension HandoverStep: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 0:
            self = .describe
        case 1:
            self = .promote
        case 2:
            self = .cancel
        case let number: throw EntryCodingError(unknownKind: number, of: "a handover step")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .describe:
            writer.int(UInt8(0))
        case .promote:
            writer.int(UInt8(1))
        case .cancel:
            writer.int(UInt8(2))
        }
    }
}

extension MirrorPhase: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 0:
            self = .copying
        case 1:
            self = .draining
        case 2:
            self = .promoted
        case 3:
            self = .forced
        case 4:
            self = .writingBack
        case 5:
            self = .yielding
        case 6:
            self = .local
        case let number: throw EntryCodingError(unknownKind: number, of: "a mirror phase")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .copying:
            writer.int(UInt8(0))
        case .draining:
            writer.int(UInt8(1))
        case .promoted:
            writer.int(UInt8(2))
        case .forced:
            writer.int(UInt8(3))
        case .writingBack:
            writer.int(UInt8(4))
        case .yielding:
            writer.int(UInt8(5))
        case .local:
            writer.int(UInt8(6))
        }
    }
}

extension MirrorFinding.Severity: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 0:
            self = .blocker
        case 1:
            self = .warning
        case 2:
            self = .note
        case let number: throw EntryCodingError(unknownKind: number, of: "a mirror finding")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .blocker:
            writer.int(UInt8(0))
        case .warning:
            writer.int(UInt8(1))
        case .note:
            writer.int(UInt8(2))
        }
    }
}

extension LinkGroupStatus.State: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 0:
            self = .onSource
        case 1:
            self = .idle
        case 2:
            self = .waiting
        case 3:
            self = .moved
        case 4:
            self = .returning
        case 5:
            self = .onBothSides
        case let number: throw EntryCodingError(unknownKind: number, of: "a link group status")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .onSource:
            writer.int(UInt8(0))
        case .idle:
            writer.int(UInt8(1))
        case .waiting:
            writer.int(UInt8(2))
        case .moved:
            writer.int(UInt8(3))
        case .returning:
            writer.int(UInt8(4))
        case .onBothSides:
            writer.int(UInt8(5))
        }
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
