// Made by schema-compiler from Schemas/Peers/Calls/LinkReplies.schema. Do not edit: change the schema and run it again.

package import Coordination
import KafkaProtocol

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
        self.unmirroredTopics = try [String](from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.name.write(to: &writer)
        self.state.write(to: &writer)
        self.hasFailed.write(to: &writer)
        self.detail.write(to: &writer)
        self.sourceMembers.write(to: &writer)
        self.topics.write(to: &writer)
        self.unmirroredTopics.write(to: &writer)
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
