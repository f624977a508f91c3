// Made by schema-compiler from Schemas/DescribeGroups.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol
public import NIOCore

/// Tells state and members of classic groups. The fields with tags from 10000 on are Martlet's: other servers do not read what asks for
/// them.
///
/// Response, v0 to v6, flexible from v5 on.
public struct DescribeGroupsResponse: ThrottledResponse {
    public static let apiKey = ApiKey.describeGroups
    public static let versions: ClosedRange<Int16> = 0...6
    public static let firstFlexibleVersion: Int16 = 5

    /// v1+.
    public var throttleTimeMs: Int32 = 0
    /// All versions.
    public var groups: [DescribedGroup] = []

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let flexible = version >= 5
        if version >= 1 { self.throttleTimeMs = try reader.int32() }
        let groupsCount = try reader.arrayCount(flexible, wireBytes: 12, memoryBytes: MemoryLayout<DescribedGroup>.stride)
        self.groups.reserveCapacity(groupsCount)
        for _ in 0..<groupsCount { self.groups.append(try DescribedGroup(from: &reader, version: version)) }
        if flexible { try reader.skipTags() }
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        let flexible = version >= 5
        if version >= 1 { writer.int32(self.throttleTimeMs) }
        writer.arrayCount(self.groups.count, flexible)
        for index in self.groups.indices { self.groups[index].write(to: &writer, version: version) }
        if flexible { writer.noTags() }
    }
}

extension DescribeGroupsResponse {
    /// Within ``DescribeGroupsResponse``.
    public struct DescribedGroup: WireStruct {
        /// All versions.
        public var errorCode: ErrorCode = .none
        /// v6+, may be null.
        public var errorMessage: String?
        /// All versions.
        public var groupId: String = ""
        /// All versions.
        public var groupState: String = ""
        /// All versions.
        public var protocolType: String = ""
        /// All versions.
        public var protocolData: String = ""
        /// All versions.
        public var members: [DescribedGroupMember] = []
        /// v3+.
        public var authorizedOperations: Int32 = -2147483648
        /// v5+, tag 10000.
        public var generation: Int32 = -1
        /// v5+, tag 10001.
        public var rebalances: [Rebalance] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 5
            self.errorCode = try reader.errorCode()
            if version >= 6 { self.errorMessage = try reader.nullableString(flexible) }
            self.groupId = try reader.string(flexible)
            self.groupState = try reader.string(flexible)
            self.protocolType = try reader.string(flexible)
            self.protocolData = try reader.string(flexible)
            let membersCount = try reader.arrayCount(flexible, wireBytes: 7, memoryBytes: MemoryLayout<DescribedGroupMember>.stride)
            self.members.reserveCapacity(membersCount)
            for _ in 0..<membersCount { self.members.append(try DescribedGroupMember(from: &reader, version: version)) }
            if version >= 3 { self.authorizedOperations = try reader.int32() }
            if flexible {
                var tags = try reader.tagCount()
                while tags > 0 {
                    let tag = try reader.openTag()
                    switch tag.number {
                    case 10000:
                        self.generation = try reader.int32()
                    case 10001:
                        let rebalancesCount = try reader.arrayCount(flexible, wireBytes: 36, memoryBytes: MemoryLayout<Rebalance>.stride)
                        self.rebalances = []
                        self.rebalances.reserveCapacity(rebalancesCount)
                        for _ in 0..<rebalancesCount { self.rebalances.append(try Rebalance(from: &reader, version: version)) }
                    default: reader.skipTag()
                    }
                    try reader.closeTag(tag)
                    tags -= 1
                }
            }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 5
            writer.errorCode(self.errorCode)
            if version >= 6 { writer.nullableString(self.errorMessage, flexible) }
            writer.string(self.groupId, flexible)
            writer.string(self.groupState, flexible)
            writer.string(self.protocolType, flexible)
            writer.string(self.protocolData, flexible)
            writer.arrayCount(self.members.count, flexible)
            for index in self.members.indices { self.members[index].write(to: &writer, version: version) }
            if version >= 3 { writer.int32(self.authorizedOperations) }
            if flexible {
                var tags: UInt32 = 0
                let hasGeneration = version >= 5 && self.generation != -1
                if hasGeneration { tags += 1 }
                let hasRebalances = version >= 5 && !self.rebalances.isEmpty
                if hasRebalances { tags += 1 }
                writer.tagCount(tags)
                if hasGeneration {
                    let mark = writer.beginTag(10000)
                    writer.int32(self.generation)
                    writer.endTag(mark)
                }
                if hasRebalances {
                    let mark = writer.beginTag(10001)
                    writer.arrayCount(self.rebalances.count, flexible)
                    for index in self.rebalances.indices { self.rebalances[index].write(to: &writer, version: version) }
                    writer.endTag(mark)
                }
            }
        }
    }
}

extension DescribeGroupsResponse {
    /// Within ``DescribeGroupsResponse``.
    public struct DescribedGroupMember: WireStruct {
        /// All versions.
        public var memberId: String = ""
        /// v4+, may be null.
        public var groupInstanceId: String?
        /// All versions.
        public var clientId: String = ""
        /// All versions.
        public var clientHost: String = ""
        /// All versions.
        public var memberMetadata: ByteBuffer = ByteBuffer()
        /// All versions.
        public var memberAssignment: ByteBuffer = ByteBuffer()

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 5
            self.memberId = try reader.string(flexible)
            if version >= 4 { self.groupInstanceId = try reader.nullableString(flexible) }
            self.clientId = try reader.string(flexible)
            self.clientHost = try reader.string(flexible)
            self.memberMetadata = try reader.bytes(flexible)
            self.memberAssignment = try reader.bytes(flexible)
            if flexible { try reader.skipTags() }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 5
            writer.string(self.memberId, flexible)
            if version >= 4 { writer.nullableString(self.groupInstanceId, flexible) }
            writer.string(self.clientId, flexible)
            writer.string(self.clientHost, flexible)
            writer.bytes(self.memberMetadata, flexible)
            writer.bytes(self.memberAssignment, flexible)
            if flexible { writer.noTags() }
        }
    }
}

extension DescribeGroupsResponse {
    /// Within ``DescribeGroupsResponse``.
    public struct Rebalance: WireStruct {
        /// v5+.
        public var generation: Int32 = 0
        /// v5+.
        public var begunAtMs: Int64 = 0
        /// v5+.
        public var causes: [Cause] = []
        /// v5+.
        public var joinMs: Int64 = 0
        /// v5+, may be null.
        public var lastToJoin: String?
        /// v5+.
        public var syncMs: Int64 = -1
        /// v5+.
        public var members: Int32 = 0
        /// v5+.
        public var waitsFor: [String] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 5
            if version >= 5 { self.generation = try reader.int32() }
            if version >= 5 { self.begunAtMs = try reader.int64() }
            if version >= 5 {
                let causesCount = try reader.arrayCount(flexible, wireBytes: 14, memoryBytes: MemoryLayout<Cause>.stride)
                self.causes.reserveCapacity(causesCount)
                for _ in 0..<causesCount { self.causes.append(try Cause(from: &reader, version: version)) }
            }
            if version >= 5 { self.joinMs = try reader.int64() }
            if version >= 5 { self.lastToJoin = try reader.nullableString(flexible) }
            if version >= 5 { self.syncMs = try reader.int64() }
            if version >= 5 { self.members = try reader.int32() }
            if version >= 5 { self.waitsFor = try reader.strings(flexible) }
            if flexible { try reader.skipTags() }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 5
            if version >= 5 { writer.int32(self.generation) }
            if version >= 5 { writer.int64(self.begunAtMs) }
            if version >= 5 {
                writer.arrayCount(self.causes.count, flexible)
                for index in self.causes.indices { self.causes[index].write(to: &writer, version: version) }
            }
            if version >= 5 { writer.int64(self.joinMs) }
            if version >= 5 { writer.nullableString(self.lastToJoin, flexible) }
            if version >= 5 { writer.int64(self.syncMs) }
            if version >= 5 { writer.int32(self.members) }
            if version >= 5 { writer.strings(self.waitsFor, flexible) }
            if flexible { writer.noTags() }
        }
    }
}

extension DescribeGroupsResponse {
    /// Within ``DescribeGroupsResponse``.
    public struct Cause: WireStruct {
        /// v5+.
        public var kind: Int8 = 0
        /// v5+.
        public var memberId: String = ""
        /// v5+, may be null.
        public var instanceId: String?
        /// v5+.
        public var clientId: String = ""
        /// v5+.
        public var detail: String = ""
        /// v5+.
        public var ms: Int64 = 0

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            let flexible = version >= 5
            if version >= 5 { self.kind = try reader.int8() }
            if version >= 5 { self.memberId = try reader.string(flexible) }
            if version >= 5 { self.instanceId = try reader.nullableString(flexible) }
            if version >= 5 { self.clientId = try reader.string(flexible) }
            if version >= 5 { self.detail = try reader.string(flexible) }
            if version >= 5 { self.ms = try reader.int64() }
            if flexible { try reader.skipTags() }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            let flexible = version >= 5
            if version >= 5 { writer.int8(self.kind) }
            if version >= 5 { writer.string(self.memberId, flexible) }
            if version >= 5 { writer.nullableString(self.instanceId, flexible) }
            if version >= 5 { writer.string(self.clientId, flexible) }
            if version >= 5 { writer.string(self.detail, flexible) }
            if version >= 5 { writer.int64(self.ms) }
            if flexible { writer.noTags() }
        }
    }
}
