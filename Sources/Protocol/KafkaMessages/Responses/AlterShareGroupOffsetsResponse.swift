// Made by schema-compiler from Schemas/AlterShareGroupOffsets.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol

/// Sets the start offsets of a share group (KIP-932). The fields with tags from 10000 on are Martlet's: they redrive failed records, and
/// restore delivery state from tiered storage.
///
/// Response, v0, flexible.
public struct AlterShareGroupOffsetsResponse: ThrottledResponse {
    public static let apiKey = ApiKey.alterShareGroupOffsets
    public static let versions: ClosedRange<Int16> = 0...0
    public static let firstFlexibleVersion: Int16 = 0

    /// All versions.
    public var throttleTimeMs: Int32 = 0
    /// All versions.
    public var errorCode: ErrorCode = .none
    /// All versions, may be null.
    public var errorMessage: String? = ""
    /// All versions.
    public var topics: [Topic] = []
    /// All versions, tag 10000.
    public var redrives: [Redrive] = []

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        self.throttleTimeMs = try reader.int32()
        self.errorCode = try reader.errorCode()
        self.errorMessage = try reader.nullableString(true)
        let topicsCount = try reader.arrayCount(true, wireBytes: 19, memoryBytes: MemoryLayout<Topic>.stride)
        self.topics.reserveCapacity(topicsCount)
        for _ in 0..<topicsCount { self.topics.append(try Topic(from: &reader, version: version)) }
        var tags = try reader.tagCount()
        while tags > 0 {
            let tag = try reader.openTag()
            switch tag.number {
            case 10000:
                let redrivesCount = try reader.arrayCount(true, wireBytes: 9, memoryBytes: MemoryLayout<Redrive>.stride)
                self.redrives = []
                self.redrives.reserveCapacity(redrivesCount)
                for _ in 0..<redrivesCount { self.redrives.append(try Redrive(from: &reader, version: version)) }
            default: reader.skipTag()
            }
            try reader.closeTag(tag)
            tags -= 1
        }
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        writer.int32(self.throttleTimeMs)
        writer.errorCode(self.errorCode)
        writer.nullableString(self.errorMessage, true)
        writer.arrayCount(self.topics.count, true)
        for index in self.topics.indices { self.topics[index].write(to: &writer, version: version) }
        var tags: UInt32 = 0
        let hasRedrives = !self.redrives.isEmpty
        if hasRedrives { tags += 1 }
        writer.tagCount(tags)
        if hasRedrives {
            let mark = writer.beginTag(10000)
            writer.arrayCount(self.redrives.count, true)
            for index in self.redrives.indices { self.redrives[index].write(to: &writer, version: version) }
            writer.endTag(mark)
        }
    }
}

extension AlterShareGroupOffsetsResponse {
    /// Within ``AlterShareGroupOffsetsResponse``.
    public struct Topic: WireStruct {
        /// All versions.
        public var topic: String = ""
        /// All versions.
        public var topicId: KafkaUUID = .zero
        /// All versions.
        public var partitions: [Partition] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.topic = try reader.string(true)
            self.topicId = try reader.uuid()
            let partitionsCount = try reader.arrayCount(true, wireBytes: 8, memoryBytes: MemoryLayout<Partition>.stride)
            self.partitions.reserveCapacity(partitionsCount)
            for _ in 0..<partitionsCount { self.partitions.append(try Partition(from: &reader, version: version)) }
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.topic, true)
            writer.uuid(self.topicId)
            writer.arrayCount(self.partitions.count, true)
            for index in self.partitions.indices { self.partitions[index].write(to: &writer, version: version) }
            writer.noTags()
        }
    }
}

extension AlterShareGroupOffsetsResponse {
    /// Within ``AlterShareGroupOffsetsResponse``.
    public struct Partition: WireStruct {
        /// All versions.
        public var partitionIndex: Int32 = 0
        /// All versions.
        public var errorCode: ErrorCode = .none
        /// All versions, may be null.
        public var errorMessage: String? = ""

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.partitionIndex = try reader.int32()
            self.errorCode = try reader.errorCode()
            self.errorMessage = try reader.nullableString(true)
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.int32(self.partitionIndex)
            writer.errorCode(self.errorCode)
            writer.nullableString(self.errorMessage, true)
            writer.noTags()
        }
    }
}

extension AlterShareGroupOffsetsResponse {
    /// Within ``AlterShareGroupOffsetsResponse``.
    public struct Redrive: WireStruct {
        /// All versions.
        public var topic: String = ""
        /// All versions.
        public var partitionIndex: Int32 = 0
        /// All versions.
        public var errorCode: ErrorCode = .none
        /// All versions.
        public var outcomes: [Int8] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.topic = try reader.string(true)
            self.partitionIndex = try reader.int32()
            self.errorCode = try reader.errorCode()
            self.outcomes = try reader.int8s(true)
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.topic, true)
            writer.int32(self.partitionIndex)
            writer.errorCode(self.errorCode)
            writer.int8s(self.outcomes, true)
            writer.noTags()
        }
    }
}
