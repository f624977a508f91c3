// Made by schema-compiler from Schemas/DescribeQuorum.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol

/// Tells how far the members of the metadata's group have come (KIP-595, KIP-836, KIP-853).
///
/// Request, v0 to v2, flexible.
public struct DescribeQuorumRequest: RequestMessage {
    public typealias Response = DescribeQuorumResponse
    public static let apiKey = ApiKey.describeQuorum
    public static let versions: ClosedRange<Int16> = 0...2
    public static let firstFlexibleVersion: Int16 = 0

    /// All versions.
    public var topics: [TopicData] = []

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let topicsCount = try reader.arrayCount(true, wireBytes: 3, memoryBytes: MemoryLayout<TopicData>.stride)
        self.topics.reserveCapacity(topicsCount)
        for _ in 0..<topicsCount { self.topics.append(try TopicData(from: &reader, version: version)) }
        try reader.skipTags()
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        writer.arrayCount(self.topics.count, true)
        for index in self.topics.indices { self.topics[index].write(to: &writer, version: version) }
        writer.noTags()
    }
}

extension DescribeQuorumRequest {
    /// Within ``DescribeQuorumRequest``.
    public struct TopicData: WireStruct {
        /// All versions.
        public var topicName: String = ""
        /// All versions.
        public var partitions: [PartitionData] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.topicName = try reader.string(true)
            let partitionsCount = try reader.arrayCount(true, wireBytes: 5, memoryBytes: MemoryLayout<PartitionData>.stride)
            self.partitions.reserveCapacity(partitionsCount)
            for _ in 0..<partitionsCount { self.partitions.append(try PartitionData(from: &reader, version: version)) }
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.topicName, true)
            writer.arrayCount(self.partitions.count, true)
            for index in self.partitions.indices { self.partitions[index].write(to: &writer, version: version) }
            writer.noTags()
        }
    }
}

extension DescribeQuorumRequest {
    /// Within ``DescribeQuorumRequest``.
    public struct PartitionData: WireStruct {
        /// All versions.
        public var partitionIndex: Int32 = 0

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.partitionIndex = try reader.int32()
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.int32(self.partitionIndex)
            writer.noTags()
        }
    }
}
