// Made by schema-compiler from Schemas/Peers/Calls/LinkOperations.schema. Do not edit: change the schema and run it again.

package import ClusterMetadata
package import Coordination
import Environment
import KafkaProtocol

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
        case 12:
            let link = try String(from: &reader)
            let topics = try [String](from: &reader)
            let options = try PromotionOptions(from: &reader)
            self = .promoteDespiteDifferences(link: link, topics: topics, options: options)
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
        case .promoteDespiteDifferences(let link, let topics, let options):
            writer.int(UInt8(12))
            link.write(to: &writer)
            topics.write(to: &writer)
            options.write(to: &writer)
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
