// Made by schema-compiler from Schemas/OffsetFetch.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol

/// Reads the committed offsets of groups. The fields with tags from 10000 on are Martlet's: they request and return the offset history.
///
/// Response, v0 to v10, flexible from v6 on.
public struct OffsetFetchResponse: ThrottledResponse {
    public static let apiKey = ApiKey.offsetFetch
    public static let versions: ClosedRange<Int16> = 0...10
    public static let firstFlexibleVersion: Int16 = 6

    /// v3+.
    public var throttleTimeMs: Int32 = 0
    /// v0-7.
    public var topics: [OffsetFetchResponseTopic] = []
    /// v2-7.
    public var errorCode: ErrorCode = .none
    /// v8+.
    public var groups: [OffsetFetchResponseGroup] = []

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let flexible = version >= 6
        if version >= 3 { self.throttleTimeMs = try reader.int32() }
        if version <= 7 {
            let topicsCount = try reader.arrayCount(flexible, wireBytes: 3, memoryBytes: MemoryLayout<OffsetFetchResponseTopic>.stride)
            self.topics.reserveCapacity(topicsCount)
            for _ in 0..<topicsCount { self.topics.append(try OffsetFetchResponseTopic(from: &reader, version: version)) }
        }
        if version >= 2 && version <= 7 { self.errorCode = try reader.errorCode() }
        if version >= 8 {
            let groupsCount = try reader.arrayCount(flexible, wireBytes: 5, memoryBytes: MemoryLayout<OffsetFetchResponseGroup>.stride)
            self.groups.reserveCapacity(groupsCount)
            for _ in 0..<groupsCount { self.groups.append(try OffsetFetchResponseGroup(from: &reader, version: version)) }
        }
        if flexible { try reader.skipTags() }
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        let flexible = version >= 6
        if version >= 3 { writer.int32(self.throttleTimeMs) }
        if version <= 7 {
            writer.arrayCount(self.topics.count, flexible)
            for index in self.topics.indices { self.topics[index].write(to: &writer, version: version) }
        }
        if version >= 2 && version <= 7 { writer.errorCode(self.errorCode) }
        if version >= 8 {
            writer.arrayCount(self.groups.count, flexible)
            for index in self.groups.indices { self.groups[index].write(to: &writer, version: version) }
        }
        if flexible { writer.noTags() }
    }
}

extension OffsetFetchResponse {
    /// Within ``OffsetFetchResponse``.
    public struct OffsetFetchResponseTopic: WireStruct {
        /// v0-7.
        public var name: String = ""
        /// v0-7.
        public var partitions: [OffsetFetchResponsePartition] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 6
            if version <= 7 { self.name = try reader.string(flexible) }
            if version <= 7 {
                let partitionsCount = try reader.arrayCount(
                    flexible, wireBytes: 16, memoryBytes: MemoryLayout<OffsetFetchResponsePartition>.stride)
                self.partitions.reserveCapacity(partitionsCount)
                for _ in 0..<partitionsCount { self.partitions.append(try OffsetFetchResponsePartition(from: &reader, version: version)) }
            }
            if flexible { try reader.skipTags() }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 6
            if version <= 7 { writer.string(self.name, flexible) }
            if version <= 7 {
                writer.arrayCount(self.partitions.count, flexible)
                for index in self.partitions.indices { self.partitions[index].write(to: &writer, version: version) }
            }
            if flexible { writer.noTags() }
        }
    }
}

extension OffsetFetchResponse {
    /// Within ``OffsetFetchResponse``.
    public struct OffsetFetchResponsePartition: WireStruct {
        /// v0-7.
        public var partitionIndex: Int32 = 0
        /// v0-7.
        public var committedOffset: Int64 = 0
        /// v5-7.
        public var committedLeaderEpoch: Int32 = -1
        /// v0-7, may be null.
        public var metadata: String? = ""
        /// v0-7.
        public var errorCode: ErrorCode = .none

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 6
            if version <= 7 { self.partitionIndex = try reader.int32() }
            if version <= 7 { self.committedOffset = try reader.int64() }
            if version >= 5 && version <= 7 { self.committedLeaderEpoch = try reader.int32() }
            if version <= 7 { self.metadata = try reader.nullableString(flexible) }
            if version <= 7 { self.errorCode = try reader.errorCode() }
            if flexible { try reader.skipTags() }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 6
            if version <= 7 { writer.int32(self.partitionIndex) }
            if version <= 7 { writer.int64(self.committedOffset) }
            if version >= 5 && version <= 7 { writer.int32(self.committedLeaderEpoch) }
            if version <= 7 { writer.nullableString(self.metadata, flexible) }
            if version <= 7 { writer.errorCode(self.errorCode) }
            if flexible { writer.noTags() }
        }
    }
}

extension OffsetFetchResponse {
    /// Within ``OffsetFetchResponse``.
    public struct OffsetFetchResponseGroup: WireStruct {
        /// v8+.
        public var groupId: String = ""
        /// v8+.
        public var topics: [OffsetFetchResponseTopics] = []
        /// v8+.
        public var errorCode: ErrorCode = .none
        /// v8+, tag 10000.
        public var historyRetentionMs: Int64 = -1
        /// v8+, tag 10001.
        public var history: [HistoryEntry] = []
        /// v8+, tag 10002.
        public var isHistoryShortOfMemory: Bool = false

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 6
            if version >= 8 { self.groupId = try reader.string(flexible) }
            if version >= 8 {
                let topicsCount = try reader.arrayCount(flexible, wireBytes: 3, memoryBytes: MemoryLayout<OffsetFetchResponseTopics>.stride)
                self.topics.reserveCapacity(topicsCount)
                for _ in 0..<topicsCount { self.topics.append(try OffsetFetchResponseTopics(from: &reader, version: version)) }
            }
            if version >= 8 { self.errorCode = try reader.errorCode() }
            if flexible {
                var tags = try reader.tagCount()
                while tags > 0 {
                    let tag = try reader.openTag()
                    switch tag.number {
                    case 10000 where version >= 8:
                        self.historyRetentionMs = try reader.int64()
                    case 10001 where version >= 8:
                        let historyCount = try reader.arrayCount(flexible, wireBytes: 23, memoryBytes: MemoryLayout<HistoryEntry>.stride)
                        self.history = []
                        self.history.reserveCapacity(historyCount)
                        for _ in 0..<historyCount { self.history.append(try HistoryEntry(from: &reader, version: version)) }
                    case 10002 where version >= 8:
                        self.isHistoryShortOfMemory = try reader.bool()
                    default: reader.skipTag()
                    }
                    try reader.closeTag(tag)
                    tags -= 1
                }
            }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 6
            if version >= 8 { writer.string(self.groupId, flexible) }
            if version >= 8 {
                writer.arrayCount(self.topics.count, flexible)
                for index in self.topics.indices { self.topics[index].write(to: &writer, version: version) }
            }
            if version >= 8 { writer.errorCode(self.errorCode) }
            if flexible {
                var tags: UInt32 = 0
                let hasHistoryRetentionMs = version >= 8 && self.historyRetentionMs != -1
                if hasHistoryRetentionMs { tags += 1 }
                let hasHistory = version >= 8 && !self.history.isEmpty
                if hasHistory { tags += 1 }
                let hasIsHistoryShortOfMemory = version >= 8 && self.isHistoryShortOfMemory != false
                if hasIsHistoryShortOfMemory { tags += 1 }
                writer.tagCount(tags)
                if hasHistoryRetentionMs {
                    let mark = writer.beginTag(10000)
                    writer.int64(self.historyRetentionMs)
                    writer.endTag(mark)
                }
                if hasHistory {
                    let mark = writer.beginTag(10001)
                    writer.arrayCount(self.history.count, flexible)
                    for index in self.history.indices { self.history[index].write(to: &writer, version: version) }
                    writer.endTag(mark)
                }
                if hasIsHistoryShortOfMemory {
                    let mark = writer.beginTag(10002)
                    writer.bool(self.isHistoryShortOfMemory)
                    writer.endTag(mark)
                }
            }
        }
    }
}

extension OffsetFetchResponse {
    /// Within ``OffsetFetchResponse``.
    public struct OffsetFetchResponseTopics: WireStruct {
        /// v8-9.
        public var name: String = ""
        /// v10+.
        public var topicId: KafkaUUID = .zero
        /// v8+.
        public var partitions: [OffsetFetchResponsePartitions] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 6
            if version >= 8 && version <= 9 { self.name = try reader.string(flexible) }
            if version >= 10 { self.topicId = try reader.uuid() }
            if version >= 8 {
                let partitionsCount = try reader.arrayCount(
                    flexible, wireBytes: 20, memoryBytes: MemoryLayout<OffsetFetchResponsePartitions>.stride)
                self.partitions.reserveCapacity(partitionsCount)
                for _ in 0..<partitionsCount { self.partitions.append(try OffsetFetchResponsePartitions(from: &reader, version: version)) }
            }
            if flexible { try reader.skipTags() }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 6
            if version >= 8 && version <= 9 { writer.string(self.name, flexible) }
            if version >= 10 { writer.uuid(self.topicId) }
            if version >= 8 {
                writer.arrayCount(self.partitions.count, flexible)
                for index in self.partitions.indices { self.partitions[index].write(to: &writer, version: version) }
            }
            if flexible { writer.noTags() }
        }
    }
}

extension OffsetFetchResponse {
    /// Within ``OffsetFetchResponse``.
    public struct OffsetFetchResponsePartitions: WireStruct {
        /// v8+.
        public var partitionIndex: Int32 = 0
        /// v8+.
        public var committedOffset: Int64 = 0
        /// v8+.
        public var committedLeaderEpoch: Int32 = -1
        /// v8+, may be null.
        public var metadata: String? = ""
        /// v8+.
        public var errorCode: ErrorCode = .none

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 6
            if version >= 8 { self.partitionIndex = try reader.int32() }
            if version >= 8 { self.committedOffset = try reader.int64() }
            if version >= 8 { self.committedLeaderEpoch = try reader.int32() }
            if version >= 8 { self.metadata = try reader.nullableString(flexible) }
            if version >= 8 { self.errorCode = try reader.errorCode() }
            if flexible { try reader.skipTags() }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 6
            if version >= 8 { writer.int32(self.partitionIndex) }
            if version >= 8 { writer.int64(self.committedOffset) }
            if version >= 8 { writer.int32(self.committedLeaderEpoch) }
            if version >= 8 { writer.nullableString(self.metadata, flexible) }
            if version >= 8 { writer.errorCode(self.errorCode) }
            if flexible { writer.noTags() }
        }
    }
}

extension OffsetFetchResponse {
    /// Within ``OffsetFetchResponse``.
    public struct HistoryEntry: WireStruct {
        /// v8+.
        public var id: Int64 = 0
        /// v8+.
        public var kind: Int8 = 0
        /// v8+.
        public var timeMs: Int64 = 0
        /// v8+.
        public var clientId: String = ""
        /// v8+.
        public var clientHost: String = ""
        /// v8+.
        public var user: String = ""
        /// v8+.
        public var isIncomplete: Bool = false
        /// v8+.
        public var topics: [HistoryTopic] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 6
            if version >= 8 { self.id = try reader.int64() }
            if version >= 8 { self.kind = try reader.int8() }
            if version >= 8 { self.timeMs = try reader.int64() }
            if version >= 8 { self.clientId = try reader.string(flexible) }
            if version >= 8 { self.clientHost = try reader.string(flexible) }
            if version >= 8 { self.user = try reader.string(flexible) }
            if version >= 8 { self.isIncomplete = try reader.bool() }
            if version >= 8 {
                let topicsCount = try reader.arrayCount(flexible, wireBytes: 4, memoryBytes: MemoryLayout<HistoryTopic>.stride)
                self.topics.reserveCapacity(topicsCount)
                for _ in 0..<topicsCount { self.topics.append(try HistoryTopic(from: &reader, version: version)) }
            }
            if flexible { try reader.skipTags() }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 6
            if version >= 8 { writer.int64(self.id) }
            if version >= 8 { writer.int8(self.kind) }
            if version >= 8 { writer.int64(self.timeMs) }
            if version >= 8 { writer.string(self.clientId, flexible) }
            if version >= 8 { writer.string(self.clientHost, flexible) }
            if version >= 8 { writer.string(self.user, flexible) }
            if version >= 8 { writer.bool(self.isIncomplete) }
            if version >= 8 {
                writer.arrayCount(self.topics.count, flexible)
                for index in self.topics.indices { self.topics[index].write(to: &writer, version: version) }
            }
            if flexible { writer.noTags() }
        }
    }
}

extension OffsetFetchResponse {
    /// Within ``OffsetFetchResponse``.
    public struct HistoryTopic: WireStruct {
        /// v8+.
        public var name: String = ""
        /// v8+.
        public var isDeleted: Bool = false
        /// v8+.
        public var partitions: [HistoryPartition] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 6
            if version >= 8 { self.name = try reader.string(flexible) }
            if version >= 8 { self.isDeleted = try reader.bool() }
            if version >= 8 {
                let partitionsCount = try reader.arrayCount(flexible, wireBytes: 30, memoryBytes: MemoryLayout<HistoryPartition>.stride)
                self.partitions.reserveCapacity(partitionsCount)
                for _ in 0..<partitionsCount { self.partitions.append(try HistoryPartition(from: &reader, version: version)) }
            }
            if flexible { try reader.skipTags() }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 6
            if version >= 8 { writer.string(self.name, flexible) }
            if version >= 8 { writer.bool(self.isDeleted) }
            if version >= 8 {
                writer.arrayCount(self.partitions.count, flexible)
                for index in self.partitions.indices { self.partitions[index].write(to: &writer, version: version) }
            }
            if flexible { writer.noTags() }
        }
    }
}

extension OffsetFetchResponse {
    /// Within ``OffsetFetchResponse``.
    public struct HistoryPartition: WireStruct {
        /// v8+.
        public var partitionIndex: Int32 = 0
        /// v8+.
        public var committedOffset: Int64 = 0
        /// v8+.
        public var commitTimeMs: Int64 = 0
        /// v8+.
        public var metadata: String = ""
        /// v8+.
        public var newOffset: Int64 = -1

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 6
            if version >= 8 { self.partitionIndex = try reader.int32() }
            if version >= 8 { self.committedOffset = try reader.int64() }
            if version >= 8 { self.commitTimeMs = try reader.int64() }
            if version >= 8 { self.metadata = try reader.string(flexible) }
            if version >= 8 { self.newOffset = try reader.int64() }
            if flexible { try reader.skipTags() }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 6
            if version >= 8 { writer.int32(self.partitionIndex) }
            if version >= 8 { writer.int64(self.committedOffset) }
            if version >= 8 { writer.int64(self.commitTimeMs) }
            if version >= 8 { writer.string(self.metadata, flexible) }
            if version >= 8 { writer.int64(self.newOffset) }
            if flexible { writer.noTags() }
        }
    }
}
