// Made by schema-compiler from Schemas/DescribeLogDirs.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol

/// Tells the sizes of the replicas in a broker's log directories. The fields with tags from 10000 on are Martlet's: other servers do not
/// read what asks for them.
///
/// Response, v0 to v5, flexible from v2 on.
public struct DescribeLogDirsResponse: ThrottledResponse {
    public static let apiKey = ApiKey.describeLogDirs
    public static let versions: ClosedRange<Int16> = 0...5
    public static let firstFlexibleVersion: Int16 = 2

    /// All versions.
    public var throttleTimeMs: Int32 = 0
    /// v3+.
    public var errorCode: ErrorCode = .none
    /// All versions.
    public var results: [DescribeLogDirsResult] = []

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let flexible = version >= 2
        self.throttleTimeMs = try reader.int32()
        if version >= 3 { self.errorCode = try reader.errorCode() }
        let resultsCount = try reader.arrayCount(flexible, wireBytes: 5, memoryBytes: MemoryLayout<DescribeLogDirsResult>.stride)
        self.results.reserveCapacity(resultsCount)
        for _ in 0..<resultsCount { self.results.append(try DescribeLogDirsResult(from: &reader, version: version)) }
        if flexible { try reader.skipTags() }
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        let flexible = version >= 2
        writer.int32(self.throttleTimeMs)
        if version >= 3 { writer.errorCode(self.errorCode) }
        writer.arrayCount(self.results.count, flexible)
        for index in self.results.indices { self.results[index].write(to: &writer, version: version) }
        if flexible { writer.noTags() }
    }
}

extension DescribeLogDirsResponse {
    /// Within ``DescribeLogDirsResponse``.
    public struct DescribeLogDirsResult: WireStruct {
        /// All versions.
        public var errorCode: ErrorCode = .none
        /// All versions.
        public var logDir: String = ""
        /// All versions.
        public var topics: [DescribeLogDirsTopic] = []
        /// v4+.
        public var totalBytes: Int64 = -1
        /// v4+.
        public var usableBytes: Int64 = -1
        /// v5+.
        public var isCordoned: Bool = false

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 2
            self.errorCode = try reader.errorCode()
            self.logDir = try reader.string(flexible)
            let topicsCount = try reader.arrayCount(flexible, wireBytes: 3, memoryBytes: MemoryLayout<DescribeLogDirsTopic>.stride)
            self.topics.reserveCapacity(topicsCount)
            for _ in 0..<topicsCount { self.topics.append(try DescribeLogDirsTopic(from: &reader, version: version)) }
            if version >= 4 { self.totalBytes = try reader.int64() }
            if version >= 4 { self.usableBytes = try reader.int64() }
            if version >= 5 { self.isCordoned = try reader.bool() }
            if flexible { try reader.skipTags() }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 2
            writer.errorCode(self.errorCode)
            writer.string(self.logDir, flexible)
            writer.arrayCount(self.topics.count, flexible)
            for index in self.topics.indices { self.topics[index].write(to: &writer, version: version) }
            if version >= 4 { writer.int64(self.totalBytes) }
            if version >= 4 { writer.int64(self.usableBytes) }
            if version >= 5 { writer.bool(self.isCordoned) }
            if flexible { writer.noTags() }
        }
    }
}

extension DescribeLogDirsResponse {
    /// Within ``DescribeLogDirsResponse``.
    public struct DescribeLogDirsTopic: WireStruct {
        /// All versions.
        public var name: String = ""
        /// All versions.
        public var partitions: [DescribeLogDirsPartition] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 2
            self.name = try reader.string(flexible)
            let partitionsCount = try reader.arrayCount(flexible, wireBytes: 21, memoryBytes: MemoryLayout<DescribeLogDirsPartition>.stride)
            self.partitions.reserveCapacity(partitionsCount)
            for _ in 0..<partitionsCount { self.partitions.append(try DescribeLogDirsPartition(from: &reader, version: version)) }
            if flexible { try reader.skipTags() }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 2
            writer.string(self.name, flexible)
            writer.arrayCount(self.partitions.count, flexible)
            for index in self.partitions.indices { self.partitions[index].write(to: &writer, version: version) }
            if flexible { writer.noTags() }
        }
    }
}

extension DescribeLogDirsResponse {
    /// Within ``DescribeLogDirsResponse``.
    public struct DescribeLogDirsPartition: WireStruct {
        /// All versions.
        public var partitionIndex: Int32 = 0
        /// All versions.
        public var partitionSize: Int64 = 0
        /// All versions.
        public var offsetLag: Int64 = 0
        /// All versions.
        public var isFutureKey: Bool = false
        /// v2+, tag 10000.
        public var dirtyBytes: Int64 = -1
        /// v2+, tag 10001.
        public var compactedBytes: Int64 = -1
        /// v2+, tag 10002.
        public var compactedAtMs: Int64 = -1
        /// v2+, tag 10010.
        public var publishedOffset: Int64 = -1
        /// v2+, tag 10011.
        public var skippedOffsets: Int64 = 0
        /// v2+, tag 10012.
        public var publishingResetId: Int64 = 0

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 2
            self.partitionIndex = try reader.int32()
            self.partitionSize = try reader.int64()
            self.offsetLag = try reader.int64()
            self.isFutureKey = try reader.bool()
            if flexible {
                var tags = try reader.tagCount()
                while tags > 0 {
                    let tag = try reader.openTag()
                    switch tag.number {
                    case 10000:
                        self.dirtyBytes = try reader.int64()
                    case 10001:
                        self.compactedBytes = try reader.int64()
                    case 10002:
                        self.compactedAtMs = try reader.int64()
                    case 10010:
                        self.publishedOffset = try reader.int64()
                    case 10011:
                        self.skippedOffsets = try reader.int64()
                    case 10012:
                        self.publishingResetId = try reader.int64()
                    default: reader.skipTag()
                    }
                    try reader.closeTag(tag)
                    tags -= 1
                }
            }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 2
            writer.int32(self.partitionIndex)
            writer.int64(self.partitionSize)
            writer.int64(self.offsetLag)
            writer.bool(self.isFutureKey)
            if flexible {
                var tags: UInt32 = 0
                let hasDirtyBytes = version >= 2 && self.dirtyBytes != -1
                if hasDirtyBytes { tags += 1 }
                let hasCompactedBytes = version >= 2 && self.compactedBytes != -1
                if hasCompactedBytes { tags += 1 }
                let hasCompactedAtMs = version >= 2 && self.compactedAtMs != -1
                if hasCompactedAtMs { tags += 1 }
                let hasPublishedOffset = version >= 2 && self.publishedOffset != -1
                if hasPublishedOffset { tags += 1 }
                let hasSkippedOffsets = version >= 2 && self.skippedOffsets != 0
                if hasSkippedOffsets { tags += 1 }
                let hasPublishingResetId = version >= 2 && self.publishingResetId != 0
                if hasPublishingResetId { tags += 1 }
                writer.tagCount(tags)
                if hasDirtyBytes {
                    let mark = writer.beginTag(10000)
                    writer.int64(self.dirtyBytes)
                    writer.endTag(mark)
                }
                if hasCompactedBytes {
                    let mark = writer.beginTag(10001)
                    writer.int64(self.compactedBytes)
                    writer.endTag(mark)
                }
                if hasCompactedAtMs {
                    let mark = writer.beginTag(10002)
                    writer.int64(self.compactedAtMs)
                    writer.endTag(mark)
                }
                if hasPublishedOffset {
                    let mark = writer.beginTag(10010)
                    writer.int64(self.publishedOffset)
                    writer.endTag(mark)
                }
                if hasSkippedOffsets {
                    let mark = writer.beginTag(10011)
                    writer.int64(self.skippedOffsets)
                    writer.endTag(mark)
                }
                if hasPublishingResetId {
                    let mark = writer.beginTag(10012)
                    writer.int64(self.publishingResetId)
                    writer.endTag(mark)
                }
            }
        }
    }
}
