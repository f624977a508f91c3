// Made by schema-compiler from Schemas/ElectLeaders.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol

/// Elects preferred or unclean leaders. The fields with tags from 10000 on are Martlet's: they say what an unclean election loses.
///
/// Request, v0 to v2, flexible from v2 on.
public struct ElectLeadersRequest: RequestMessage {
    public typealias Response = ElectLeadersResponse
    public static let apiKey = ApiKey.electLeaders
    public static let versions: ClosedRange<Int16> = 0...2
    public static let firstFlexibleVersion: Int16 = 2

    /// v1+.
    public var electionType: Int8 = 0
    /// All versions, may be null.
    public var topicPartitions: [TopicPartitions]? = []
    /// All versions.
    public var timeoutMs: Int32 = 60000
    /// v2+, tag 10000.
    public var reportsLoss: Bool = false
    /// v2+, tag 10001.
    public var refusesEmptyRestart: Bool = false

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let flexible = version >= 2
        if version >= 1 { self.electionType = try reader.int8() }
        if let count = try reader.nullableArrayCount(flexible, wireBytes: 3, memoryBytes: MemoryLayout<TopicPartitions>.stride) {
            var elements: [TopicPartitions] = []
            elements.reserveCapacity(count)
            for _ in 0..<count { elements.append(try TopicPartitions(from: &reader, version: version)) }
            self.topicPartitions = elements
        } else {
            self.topicPartitions = nil
        }
        self.timeoutMs = try reader.int32()
        if flexible {
            var tags = try reader.tagCount()
            while tags > 0 {
                let tag = try reader.openTag()
                switch tag.number {
                case 10000:
                    self.reportsLoss = try reader.bool()
                case 10001:
                    self.refusesEmptyRestart = try reader.bool()
                default: reader.skipTag()
                }
                try reader.closeTag(tag)
                tags -= 1
            }
        }
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        let flexible = version >= 2
        if version >= 1 { writer.int8(self.electionType) }
        if let elements = self.topicPartitions {
            writer.arrayCount(elements.count, flexible)
            for index in elements.indices { elements[index].write(to: &writer, version: version) }
        } else {
            writer.nullArray(flexible)
        }
        writer.int32(self.timeoutMs)
        if flexible {
            var tags: UInt32 = 0
            let hasReportsLoss = version >= 2 && self.reportsLoss != false
            if hasReportsLoss { tags += 1 }
            let hasRefusesEmptyRestart = version >= 2 && self.refusesEmptyRestart != false
            if hasRefusesEmptyRestart { tags += 1 }
            writer.tagCount(tags)
            if hasReportsLoss {
                let mark = writer.beginTag(10000)
                writer.bool(self.reportsLoss)
                writer.endTag(mark)
            }
            if hasRefusesEmptyRestart {
                let mark = writer.beginTag(10001)
                writer.bool(self.refusesEmptyRestart)
                writer.endTag(mark)
            }
        }
    }
}

extension ElectLeadersRequest {
    /// Within ``ElectLeadersRequest``.
    public struct TopicPartitions: WireStruct {
        /// All versions.
        public var topic: String = ""
        /// All versions.
        public var partitions: [Int32] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 2
            self.topic = try reader.string(flexible)
            self.partitions = try reader.int32s(flexible)
            if flexible { try reader.skipTags() }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 2
            writer.string(self.topic, flexible)
            writer.int32s(self.partitions, flexible)
            if flexible { writer.noTags() }
        }
    }
}
