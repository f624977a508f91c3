// Made by schema-compiler from Schemas/ElectLeaders.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol

/// Elects preferred or unclean leaders. The fields with tags from 10000 on are Martlet's: they say what an unclean election loses.
///
/// Response, v0 to v2, flexible from v2 on.
public struct ElectLeadersResponse: ThrottledResponse {
    public static let apiKey = ApiKey.electLeaders
    public static let versions: ClosedRange<Int16> = 0...2
    public static let firstFlexibleVersion: Int16 = 2

    /// All versions.
    public var throttleTimeMs: Int32 = 0
    /// v1+.
    public var errorCode: ErrorCode = .none
    /// All versions.
    public var replicaElectionResults: [ReplicaElectionResult] = []

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let flexible = version >= 2
        self.throttleTimeMs = try reader.int32()
        if version >= 1 { self.errorCode = try reader.errorCode() }
        let replicaElectionResultsCount = try reader.arrayCount(
            flexible, wireBytes: 3, memoryBytes: MemoryLayout<ReplicaElectionResult>.stride)
        self.replicaElectionResults.reserveCapacity(replicaElectionResultsCount)
        for _ in 0..<replicaElectionResultsCount {
            self.replicaElectionResults.append(try ReplicaElectionResult(from: &reader, version: version))
        }
        if flexible { try reader.skipTags() }
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        let flexible = version >= 2
        writer.int32(self.throttleTimeMs)
        if version >= 1 { writer.errorCode(self.errorCode) }
        writer.arrayCount(self.replicaElectionResults.count, flexible)
        for index in self.replicaElectionResults.indices { self.replicaElectionResults[index].write(to: &writer, version: version) }
        if flexible { writer.noTags() }
    }
}

extension ElectLeadersResponse {
    /// Within ``ElectLeadersResponse``.
    public struct ReplicaElectionResult: WireStruct {
        /// All versions.
        public var topic: String = ""
        /// All versions.
        public var partitionResult: [PartitionResult] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 2
            self.topic = try reader.string(flexible)
            let partitionResultCount = try reader.arrayCount(flexible, wireBytes: 8, memoryBytes: MemoryLayout<PartitionResult>.stride)
            self.partitionResult.reserveCapacity(partitionResultCount)
            for _ in 0..<partitionResultCount { self.partitionResult.append(try PartitionResult(from: &reader, version: version)) }
            if flexible { try reader.skipTags() }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 2
            writer.string(self.topic, flexible)
            writer.arrayCount(self.partitionResult.count, flexible)
            for index in self.partitionResult.indices { self.partitionResult[index].write(to: &writer, version: version) }
            if flexible { writer.noTags() }
        }
    }
}

extension ElectLeadersResponse {
    /// Within ``ElectLeadersResponse``.
    public struct PartitionResult: WireStruct {
        /// All versions.
        public var partitionId: Int32 = 0
        /// All versions.
        public var errorCode: ErrorCode = .none
        /// All versions, may be null.
        public var errorMessage: String? = ""
        /// v2+, tag 10000.
        public var restartsEmpty: Bool = false
        /// v2+, tag 10001.
        public var lostEpoch: Int32 = -1

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 2
            self.partitionId = try reader.int32()
            self.errorCode = try reader.errorCode()
            self.errorMessage = try reader.nullableString(flexible)
            if flexible {
                var tags = try reader.tagCount()
                while tags > 0 {
                    let tag = try reader.openTag()
                    switch tag.number {
                    case 10000:
                        self.restartsEmpty = try reader.bool()
                    case 10001:
                        self.lostEpoch = try reader.int32()
                    default: reader.skipTag()
                    }
                    try reader.closeTag(tag)
                    tags -= 1
                }
            }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 2
            writer.int32(self.partitionId)
            writer.errorCode(self.errorCode)
            writer.nullableString(self.errorMessage, flexible)
            if flexible {
                var tags: UInt32 = 0
                let hasRestartsEmpty = version >= 2 && self.restartsEmpty != false
                if hasRestartsEmpty { tags += 1 }
                let hasLostEpoch = version >= 2 && self.lostEpoch != -1
                if hasLostEpoch { tags += 1 }
                writer.tagCount(tags)
                if hasRestartsEmpty {
                    let mark = writer.beginTag(10000)
                    writer.bool(self.restartsEmpty)
                    writer.endTag(mark)
                }
                if hasLostEpoch {
                    let mark = writer.beginTag(10001)
                    writer.int32(self.lostEpoch)
                    writer.endTag(mark)
                }
            }
        }
    }
}
