// Made by schema-compiler from Schemas/DescribeQuorum.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol

/// Tells how far the members of the metadata's group have come (KIP-595, KIP-836, KIP-853).
///
/// Response, v0 to v2, flexible.
public struct DescribeQuorumResponse: ResponseMessage {
    public static let apiKey = ApiKey.describeQuorum
    public static let versions: ClosedRange<Int16> = 0...2
    public static let firstFlexibleVersion: Int16 = 0

    /// All versions.
    public var errorCode: ErrorCode = .none
    /// v2+, may be null.
    public var errorMessage: String? = ""
    /// All versions.
    public var topics: [TopicData] = []
    /// v2+.
    public var nodes: [Node] = []

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        self.errorCode = try reader.errorCode()
        if version >= 2 { self.errorMessage = try reader.nullableString(true) }
        let topicsCount = try reader.arrayCount(true, wireBytes: 3, memoryBytes: MemoryLayout<TopicData>.stride)
        self.topics.reserveCapacity(topicsCount)
        for _ in 0..<topicsCount { self.topics.append(try TopicData(from: &reader, version: version)) }
        if version >= 2 {
            let nodesCount = try reader.arrayCount(true, wireBytes: 6, memoryBytes: MemoryLayout<Node>.stride)
            self.nodes.reserveCapacity(nodesCount)
            for _ in 0..<nodesCount { self.nodes.append(try Node(from: &reader, version: version)) }
        }
        try reader.skipTags()
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        writer.errorCode(self.errorCode)
        if version >= 2 { writer.nullableString(self.errorMessage, true) }
        writer.arrayCount(self.topics.count, true)
        for index in self.topics.indices { self.topics[index].write(to: &writer, version: version) }
        if version >= 2 {
            writer.arrayCount(self.nodes.count, true)
            for index in self.nodes.indices { self.nodes[index].write(to: &writer, version: version) }
        }
        writer.noTags()
    }
}

extension DescribeQuorumResponse {
    /// Within ``DescribeQuorumResponse``.
    public struct TopicData: WireStruct {
        /// All versions.
        public var topicName: String = ""
        /// All versions.
        public var partitions: [PartitionData] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.topicName = try reader.string(true)
            let partitionsCount = try reader.arrayCount(true, wireBytes: 25, memoryBytes: MemoryLayout<PartitionData>.stride)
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

extension DescribeQuorumResponse {
    /// Within ``DescribeQuorumResponse``.
    public struct PartitionData: WireStruct {
        /// All versions.
        public var partitionIndex: Int32 = 0
        /// All versions.
        public var errorCode: ErrorCode = .none
        /// v2+, may be null.
        public var errorMessage: String? = ""
        /// All versions.
        public var leaderId: Int32 = 0
        /// All versions.
        public var leaderEpoch: Int32 = 0
        /// All versions.
        public var highWatermark: Int64 = 0
        /// All versions.
        public var currentVoters: [ReplicaState] = []
        /// All versions.
        public var observers: [ReplicaState] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.partitionIndex = try reader.int32()
            self.errorCode = try reader.errorCode()
            if version >= 2 { self.errorMessage = try reader.nullableString(true) }
            self.leaderId = try reader.int32()
            self.leaderEpoch = try reader.int32()
            self.highWatermark = try reader.int64()
            let currentVotersCount = try reader.arrayCount(true, wireBytes: 13, memoryBytes: MemoryLayout<ReplicaState>.stride)
            self.currentVoters.reserveCapacity(currentVotersCount)
            for _ in 0..<currentVotersCount { self.currentVoters.append(try ReplicaState(from: &reader, version: version)) }
            let observersCount = try reader.arrayCount(true, wireBytes: 13, memoryBytes: MemoryLayout<ReplicaState>.stride)
            self.observers.reserveCapacity(observersCount)
            for _ in 0..<observersCount { self.observers.append(try ReplicaState(from: &reader, version: version)) }
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.int32(self.partitionIndex)
            writer.errorCode(self.errorCode)
            if version >= 2 { writer.nullableString(self.errorMessage, true) }
            writer.int32(self.leaderId)
            writer.int32(self.leaderEpoch)
            writer.int64(self.highWatermark)
            writer.arrayCount(self.currentVoters.count, true)
            for index in self.currentVoters.indices { self.currentVoters[index].write(to: &writer, version: version) }
            writer.arrayCount(self.observers.count, true)
            for index in self.observers.indices { self.observers[index].write(to: &writer, version: version) }
            writer.noTags()
        }
    }
}

extension DescribeQuorumResponse {
    /// Within ``DescribeQuorumResponse``.
    public struct ReplicaState: WireStruct {
        /// All versions.
        public var replicaId: Int32 = 0
        /// v2+.
        public var replicaDirectoryId: KafkaUUID = .zero
        /// All versions.
        public var logEndOffset: Int64 = 0
        /// v1+.
        public var lastFetchTimestamp: Int64 = -1
        /// v1+.
        public var lastCaughtUpTimestamp: Int64 = -1

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.replicaId = try reader.int32()
            if version >= 2 { self.replicaDirectoryId = try reader.uuid() }
            self.logEndOffset = try reader.int64()
            if version >= 1 { self.lastFetchTimestamp = try reader.int64() }
            if version >= 1 { self.lastCaughtUpTimestamp = try reader.int64() }
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.int32(self.replicaId)
            if version >= 2 { writer.uuid(self.replicaDirectoryId) }
            writer.int64(self.logEndOffset)
            if version >= 1 { writer.int64(self.lastFetchTimestamp) }
            if version >= 1 { writer.int64(self.lastCaughtUpTimestamp) }
            writer.noTags()
        }
    }
}

extension DescribeQuorumResponse {
    /// Within ``DescribeQuorumResponse``.
    public struct Node: WireStruct {
        /// v2+.
        public var nodeId: Int32 = 0
        /// v2+.
        public var listeners: [Listener] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            if version >= 2 { self.nodeId = try reader.int32() }
            if version >= 2 {
                let listenersCount = try reader.arrayCount(true, wireBytes: 5, memoryBytes: MemoryLayout<Listener>.stride)
                self.listeners.reserveCapacity(listenersCount)
                for _ in 0..<listenersCount { self.listeners.append(try Listener(from: &reader, version: version)) }
            }
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            if version >= 2 { writer.int32(self.nodeId) }
            if version >= 2 {
                writer.arrayCount(self.listeners.count, true)
                for index in self.listeners.indices { self.listeners[index].write(to: &writer, version: version) }
            }
            writer.noTags()
        }
    }
}

extension DescribeQuorumResponse {
    /// Within ``DescribeQuorumResponse``.
    public struct Listener: WireStruct {
        /// v2+.
        public var name: String = ""
        /// v2+.
        public var host: String = ""
        /// v2+.
        public var port: UInt16 = 0

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            if version >= 2 { self.name = try reader.string(true) }
            if version >= 2 { self.host = try reader.string(true) }
            if version >= 2 { self.port = try reader.uint16() }
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            if version >= 2 { writer.string(self.name, true) }
            if version >= 2 { writer.string(self.host, true) }
            if version >= 2 { writer.uint16(self.port) }
            writer.noTags()
        }
    }
}
