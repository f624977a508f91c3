// Made by schema-compiler from Schemas/AdminOperations.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol

/// An operation of MartletAdmin, or its reply. It has one version, and grows by tagged fields.
///
/// Data, v0, flexible.
public struct FlushArchiveReply: WireMessage {
    public static let versions: ClosedRange<Int16> = 0...0
    public static let firstFlexibleVersion: Int16 = 0

    /// All versions.
    public var waiting: Int32 = 0
    /// All versions.
    public var topics: [FlushedTopic] = []

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        self.waiting = try reader.int32()
        let topicsCount = try reader.arrayCount(true, wireBytes: 7, memoryBytes: MemoryLayout<FlushedTopic>.stride)
        self.topics.reserveCapacity(topicsCount)
        for _ in 0..<topicsCount { self.topics.append(try FlushedTopic(from: &reader, version: version)) }
        try reader.skipTags()
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        writer.int32(self.waiting)
        writer.arrayCount(self.topics.count, true)
        for index in self.topics.indices { self.topics[index].write(to: &writer, version: version) }
        writer.noTags()
    }
}

extension FlushArchiveReply {
    /// Within ``FlushArchiveReply``.
    public struct FlushedTopic: WireStruct {
        /// All versions.
        public var name: String = ""
        /// All versions.
        public var partitionCount: Int32 = 0
        /// All versions.
        public var partitions: [Int32] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.name = try reader.string(true)
            self.partitionCount = try reader.int32()
            self.partitions = try reader.int32s(true)
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.name, true)
            writer.int32(self.partitionCount)
            writer.int32s(self.partitions, true)
            writer.noTags()
        }
    }
}
