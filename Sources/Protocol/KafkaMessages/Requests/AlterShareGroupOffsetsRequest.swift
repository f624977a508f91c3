// Made by schema-compiler from Schemas/AlterShareGroupOffsets.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol
public import NIOCore

/// Sets the start offsets of a share group (KIP-932). The fields with tags from 10000 on are Martlet's: they redrive failed records, and
/// restore delivery state from tiered storage.
///
/// Request, v0, flexible.
public struct AlterShareGroupOffsetsRequest: RequestMessage {
    public typealias Response = AlterShareGroupOffsetsResponse
    public static let apiKey = ApiKey.alterShareGroupOffsets
    public static let versions: ClosedRange<Int16> = 0...0
    public static let firstFlexibleVersion: Int16 = 0

    /// All versions.
    public var groupId: String = ""
    /// All versions.
    public var topics: [Topic] = []
    /// All versions, tag 10000.
    public var redrives: [Redrive] = []
    /// All versions, tag 10001.
    public var redriveDryRun: Bool = false
    /// All versions, tag 10002.
    public var redriveForced: Bool = false

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        self.groupId = try reader.string(true)
        let topicsCount = try reader.arrayCount(true, wireBytes: 3, memoryBytes: MemoryLayout<Topic>.stride)
        self.topics.reserveCapacity(topicsCount)
        for _ in 0..<topicsCount { self.topics.append(try Topic(from: &reader, version: version)) }
        var tags = try reader.tagCount()
        while tags > 0 {
            let tag = try reader.openTag()
            switch tag.number {
            case 10000:
                let redrivesCount = try reader.arrayCount(true, wireBytes: 7, memoryBytes: MemoryLayout<Redrive>.stride)
                self.redrives = []
                self.redrives.reserveCapacity(redrivesCount)
                for _ in 0..<redrivesCount { self.redrives.append(try Redrive(from: &reader, version: version)) }
            case 10001:
                self.redriveDryRun = try reader.bool()
            case 10002:
                self.redriveForced = try reader.bool()
            default: reader.skipTag()
            }
            try reader.closeTag(tag)
            tags -= 1
        }
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        writer.string(self.groupId, true)
        writer.arrayCount(self.topics.count, true)
        for index in self.topics.indices { self.topics[index].write(to: &writer, version: version) }
        var tags: UInt32 = 0
        let hasRedrives = !self.redrives.isEmpty
        if hasRedrives { tags += 1 }
        let hasRedriveDryRun = self.redriveDryRun != false
        if hasRedriveDryRun { tags += 1 }
        let hasRedriveForced = self.redriveForced != false
        if hasRedriveForced { tags += 1 }
        writer.tagCount(tags)
        if hasRedrives {
            let mark = writer.beginTag(10000)
            writer.arrayCount(self.redrives.count, true)
            for index in self.redrives.indices { self.redrives[index].write(to: &writer, version: version) }
            writer.endTag(mark)
        }
        if hasRedriveDryRun {
            let mark = writer.beginTag(10001)
            writer.bool(self.redriveDryRun)
            writer.endTag(mark)
        }
        if hasRedriveForced {
            let mark = writer.beginTag(10002)
            writer.bool(self.redriveForced)
            writer.endTag(mark)
        }
    }
}

extension AlterShareGroupOffsetsRequest {
    /// Within ``AlterShareGroupOffsetsRequest``.
    public struct Topic: WireStruct {
        /// All versions.
        public var topic: String = ""
        /// All versions.
        public var partitions: [Partition] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.topic = try reader.string(true)
            let partitionsCount = try reader.arrayCount(true, wireBytes: 13, memoryBytes: MemoryLayout<Partition>.stride)
            self.partitions.reserveCapacity(partitionsCount)
            for _ in 0..<partitionsCount { self.partitions.append(try Partition(from: &reader, version: version)) }
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.topic, true)
            writer.arrayCount(self.partitions.count, true)
            for index in self.partitions.indices { self.partitions[index].write(to: &writer, version: version) }
            writer.noTags()
        }
    }
}

extension AlterShareGroupOffsetsRequest {
    /// Within ``AlterShareGroupOffsetsRequest``.
    public struct Partition: WireStruct {
        /// All versions.
        public var partitionIndex: Int32 = 0
        /// All versions.
        public var startOffset: Int64 = 0
        /// All versions, tag 10000.
        public var deliveryState: ByteBuffer = ByteBuffer()

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.partitionIndex = try reader.int32()
            self.startOffset = try reader.int64()
            var tags = try reader.tagCount()
            while tags > 0 {
                let tag = try reader.openTag()
                switch tag.number {
                case 10000:
                    self.deliveryState = try reader.bytes(true)
                default: reader.skipTag()
                }
                try reader.closeTag(tag)
                tags -= 1
            }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.int32(self.partitionIndex)
            writer.int64(self.startOffset)
            var tags: UInt32 = 0
            let hasDeliveryState = self.deliveryState != ByteBuffer()
            if hasDeliveryState { tags += 1 }
            writer.tagCount(tags)
            if hasDeliveryState {
                let mark = writer.beginTag(10000)
                writer.bytes(self.deliveryState, true)
                writer.endTag(mark)
            }
        }
    }
}

extension AlterShareGroupOffsetsRequest {
    /// Within ``AlterShareGroupOffsetsRequest``.
    public struct Redrive: WireStruct {
        /// All versions.
        public var topic: String = ""
        /// All versions.
        public var partitionIndex: Int32 = 0
        /// All versions.
        public var offsets: [Int64] = []
        /// All versions, tag 10000.
        public var topicId: KafkaUUID = .zero

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.topic = try reader.string(true)
            self.partitionIndex = try reader.int32()
            self.offsets = try reader.int64s(true)
            var tags = try reader.tagCount()
            while tags > 0 {
                let tag = try reader.openTag()
                switch tag.number {
                case 10000:
                    self.topicId = try reader.uuid()
                default: reader.skipTag()
                }
                try reader.closeTag(tag)
                tags -= 1
            }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.topic, true)
            writer.int32(self.partitionIndex)
            writer.int64s(self.offsets, true)
            var tags: UInt32 = 0
            let hasTopicId = self.topicId != .zero
            if hasTopicId { tags += 1 }
            writer.tagCount(tags)
            if hasTopicId {
                let mark = writer.beginTag(10000)
                writer.uuid(self.topicId)
                writer.endTag(mark)
            }
        }
    }
}
