// Made by schema-compiler from Schemas/DescribeShareGroupOffsets.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol

/// Tells the start offsets of share groups (KIP-932). The fields with tags from 10000 on are Martlet's: they inspect the deliveries.
///
/// Response, v0 to v1, flexible.
public struct DescribeShareGroupOffsetsResponse: ThrottledResponse {
    public static let apiKey = ApiKey.describeShareGroupOffsets
    public static let versions: ClosedRange<Int16> = 0...1
    public static let firstFlexibleVersion: Int16 = 0

    /// All versions.
    public var throttleTimeMs: Int32 = 0
    /// All versions.
    public var groups: [Group] = []

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        self.throttleTimeMs = try reader.int32()
        let groupsCount = try reader.arrayCount(true, wireBytes: 6, memoryBytes: MemoryLayout<Group>.stride)
        self.groups.reserveCapacity(groupsCount)
        for _ in 0..<groupsCount { self.groups.append(try Group(from: &reader, version: version)) }
        try reader.skipTags()
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        writer.int32(self.throttleTimeMs)
        writer.arrayCount(self.groups.count, true)
        for index in self.groups.indices { self.groups[index].write(to: &writer, version: version) }
        writer.noTags()
    }
}

extension DescribeShareGroupOffsetsResponse {
    /// Within ``DescribeShareGroupOffsetsResponse``.
    public struct Group: WireStruct {
        /// All versions.
        public var groupId: String = ""
        /// All versions.
        public var topics: [Topic] = []
        /// All versions.
        public var errorCode: ErrorCode = .none
        /// All versions, may be null.
        public var errorMessage: String? = ""

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.groupId = try reader.string(true)
            let topicsCount = try reader.arrayCount(true, wireBytes: 19, memoryBytes: MemoryLayout<Topic>.stride)
            self.topics.reserveCapacity(topicsCount)
            for _ in 0..<topicsCount { self.topics.append(try Topic(from: &reader, version: version)) }
            self.errorCode = try reader.errorCode()
            self.errorMessage = try reader.nullableString(true)
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.groupId, true)
            writer.arrayCount(self.topics.count, true)
            for index in self.topics.indices { self.topics[index].write(to: &writer, version: version) }
            writer.errorCode(self.errorCode)
            writer.nullableString(self.errorMessage, true)
            writer.noTags()
        }
    }
}

extension DescribeShareGroupOffsetsResponse {
    /// Within ``DescribeShareGroupOffsetsResponse``.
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
            let partitionsCount = try reader.arrayCount(true, wireBytes: 20, memoryBytes: MemoryLayout<Partition>.stride)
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

extension DescribeShareGroupOffsetsResponse {
    /// Within ``DescribeShareGroupOffsetsResponse``.
    public struct Partition: WireStruct {
        /// All versions.
        public var partitionIndex: Int32 = 0
        /// All versions.
        public var startOffset: Int64 = 0
        /// All versions.
        public var leaderEpoch: Int32 = 0
        /// v1+.
        public var lag: Int64 = -1
        /// All versions.
        public var errorCode: ErrorCode = .none
        /// All versions, may be null.
        public var errorMessage: String? = ""
        /// All versions, tag 10000.
        public var oldestTimestamp: Int64 = -1
        /// All versions, tag 10001.
        public var acquiredCount: Int64 = 0
        /// All versions, tag 10002.
        public var waitingCount: Int64 = 0
        /// All versions, tag 10003.
        public var archivingCount: Int64 = 0
        /// All versions, tag 10004.
        public var failedCount: Int64 = 0
        /// All versions, tag 10005.
        public var deadLetterError: String = ""
        /// All versions, tag 10006.
        public var unfinished: [Unfinished] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.partitionIndex = try reader.int32()
            self.startOffset = try reader.int64()
            self.leaderEpoch = try reader.int32()
            if version >= 1 { self.lag = try reader.int64() }
            self.errorCode = try reader.errorCode()
            self.errorMessage = try reader.nullableString(true)
            var tags = try reader.tagCount()
            while tags > 0 {
                let tag = try reader.openTag()
                switch tag.number {
                case 10000:
                    self.oldestTimestamp = try reader.int64()
                case 10001:
                    self.acquiredCount = try reader.int64()
                case 10002:
                    self.waitingCount = try reader.int64()
                case 10003:
                    self.archivingCount = try reader.int64()
                case 10004:
                    self.failedCount = try reader.int64()
                case 10005:
                    self.deadLetterError = try reader.string(true)
                case 10006:
                    let unfinishedCount = try reader.arrayCount(true, wireBytes: 37, memoryBytes: MemoryLayout<Unfinished>.stride)
                    self.unfinished = []
                    self.unfinished.reserveCapacity(unfinishedCount)
                    for _ in 0..<unfinishedCount { self.unfinished.append(try Unfinished(from: &reader, version: version)) }
                default: reader.skipTag()
                }
                try reader.closeTag(tag)
                tags -= 1
            }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.int32(self.partitionIndex)
            writer.int64(self.startOffset)
            writer.int32(self.leaderEpoch)
            if version >= 1 { writer.int64(self.lag) }
            writer.errorCode(self.errorCode)
            writer.nullableString(self.errorMessage, true)
            var tags: UInt32 = 0
            let hasOldestTimestamp = self.oldestTimestamp != -1
            if hasOldestTimestamp { tags += 1 }
            let hasAcquiredCount = self.acquiredCount != 0
            if hasAcquiredCount { tags += 1 }
            let hasWaitingCount = self.waitingCount != 0
            if hasWaitingCount { tags += 1 }
            let hasArchivingCount = self.archivingCount != 0
            if hasArchivingCount { tags += 1 }
            let hasFailedCount = self.failedCount != 0
            if hasFailedCount { tags += 1 }
            let hasDeadLetterError = self.deadLetterError != ""
            if hasDeadLetterError { tags += 1 }
            let hasUnfinished = !self.unfinished.isEmpty
            if hasUnfinished { tags += 1 }
            writer.tagCount(tags)
            if hasOldestTimestamp {
                let mark = writer.beginTag(10000)
                writer.int64(self.oldestTimestamp)
                writer.endTag(mark)
            }
            if hasAcquiredCount {
                let mark = writer.beginTag(10001)
                writer.int64(self.acquiredCount)
                writer.endTag(mark)
            }
            if hasWaitingCount {
                let mark = writer.beginTag(10002)
                writer.int64(self.waitingCount)
                writer.endTag(mark)
            }
            if hasArchivingCount {
                let mark = writer.beginTag(10003)
                writer.int64(self.archivingCount)
                writer.endTag(mark)
            }
            if hasFailedCount {
                let mark = writer.beginTag(10004)
                writer.int64(self.failedCount)
                writer.endTag(mark)
            }
            if hasDeadLetterError {
                let mark = writer.beginTag(10005)
                writer.string(self.deadLetterError, true)
                writer.endTag(mark)
            }
            if hasUnfinished {
                let mark = writer.beginTag(10006)
                writer.arrayCount(self.unfinished.count, true)
                for index in self.unfinished.indices { self.unfinished[index].write(to: &writer, version: version) }
                writer.endTag(mark)
            }
        }
    }
}

extension DescribeShareGroupOffsetsResponse {
    /// Within ``DescribeShareGroupOffsetsResponse``.
    public struct Unfinished: WireStruct {
        /// All versions.
        public var firstOffset: Int64 = 0
        /// All versions.
        public var lastOffset: Int64 = 0
        /// All versions.
        public var state: Int8 = 0
        /// All versions.
        public var deliveryCount: Int16 = 0
        /// All versions, may be null.
        public var memberId: String? = ""
        /// All versions.
        public var dueTimestamp: Int64 = 0
        /// All versions.
        public var blockedBy: Int64 = 0

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.firstOffset = try reader.int64()
            self.lastOffset = try reader.int64()
            self.state = try reader.int8()
            self.deliveryCount = try reader.int16()
            self.memberId = try reader.nullableString(true)
            self.dueTimestamp = try reader.int64()
            self.blockedBy = try reader.int64()
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.int64(self.firstOffset)
            writer.int64(self.lastOffset)
            writer.int8(self.state)
            writer.int16(self.deliveryCount)
            writer.nullableString(self.memberId, true)
            writer.int64(self.dueTimestamp)
            writer.int64(self.blockedBy)
            writer.noTags()
        }
    }
}
