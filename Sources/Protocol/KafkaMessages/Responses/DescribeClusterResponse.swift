// Made by schema-compiler from Schemas/DescribeCluster.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol
public import NIOCore

/// Tells the cluster's id, brokers and controller. The fields with tags from 10000 on are Martlet's. They are the reply to `DescribeNode`,
/// and the form that the operations of MartletAdmin had up to release 0.4.0.
///
/// Response, v0 to v2, flexible.
public struct DescribeClusterResponse: ThrottledResponse {
    public static let apiKey = ApiKey.describeCluster
    public static let versions: ClosedRange<Int16> = 0...2
    public static let firstFlexibleVersion: Int16 = 0

    /// All versions.
    public var throttleTimeMs: Int32 = 0
    /// All versions.
    public var errorCode: ErrorCode = .none
    /// All versions, may be null.
    public var errorMessage: String?
    /// v1+.
    public var endpointType: Int8 = 1
    /// All versions.
    public var clusterId: String = ""
    /// All versions.
    public var controllerId: Int32 = -1
    /// All versions.
    public var brokers: [DescribeClusterBroker] = []
    /// All versions.
    public var clusterAuthorizedOperations: Int32 = -2147483648
    /// All versions, tag 10000.
    public var nodeId: Int32 = -1
    /// All versions, tag 10001.
    public var timeMs: Int64 = -1
    /// All versions, tag 10002.
    public var heardNodes: [Int32] = []
    /// All versions, tag 10003.
    public var certificates: [NodeCertificate] = []
    /// All versions, tag 10004.
    public var shardsLacking: Int32 = 0
    /// All versions, tag 10005.
    public var memory: [MemoryShare] = []
    /// All versions, tag 10006.
    public var compactionTroubles: [CompactionTrouble] = []
    /// All versions, tag 10007.
    public var refusals: [AccessRefusal] = []
    /// All versions, tag 10008.
    public var metadataAgeMs: Int64 = -1
    /// All versions, tag 10009.
    public var quotaRests: [QuotaRest] = []
    /// All versions, tag 10010.
    public var archives: [TopicArchive] = []
    /// All versions, tag 10011.
    public var diskRoomBytes: Int64 = -1
    /// All versions, tag 10012.
    public var release: String = ""
    /// All versions, tag 10013.
    public var problems: [ReportedProblem] = []
    /// All versions, tag 10014.
    public var nodeStates: [RegisteredNode] = []
    /// All versions, tag 10015.
    public var metadataVoters: [Int32] = []
    /// All versions, tag 10016.
    public var shardsWithoutLeader: Int32 = 0
    /// All versions, tag 10017.
    public var moves: [MovingPartitions] = []
    /// All versions, tag 10018.
    public var balanceMode: String = ""
    /// All versions, tag 10019.
    public var inSyncMinimums: [InSyncMinimum] = []
    /// All versions, tag 10030.
    public var securityProblems: [SecurityProblem] = []
    /// All versions, tag 10031.
    public var refusalsDropped: Int64 = 0
    /// All versions, tag 10032.
    public var hiddenTopics: Int32 = 0
    /// All versions, tag 10040.
    public var archiveFlushWaiting: Int32 = -1
    /// All versions, tag 10041.
    public var archiveFlushed: [FlushedPartitions] = []
    /// All versions, tag 10100.
    public var registryStatus: Int16 = 0
    /// All versions, tag 10102.
    public var registryBody: ByteBuffer = ByteBuffer()
    /// All versions, tag 10200.
    public var mirrorResponse: ByteBuffer = ByteBuffer()

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        self.throttleTimeMs = try reader.int32()
        self.errorCode = try reader.errorCode()
        self.errorMessage = try reader.nullableString(true)
        if version >= 1 { self.endpointType = try reader.int8() }
        self.clusterId = try reader.string(true)
        self.controllerId = try reader.int32()
        let brokersCount = try reader.arrayCount(true, wireBytes: 11, memoryBytes: MemoryLayout<DescribeClusterBroker>.stride)
        self.brokers.reserveCapacity(brokersCount)
        for _ in 0..<brokersCount { self.brokers.append(try DescribeClusterBroker(from: &reader, version: version)) }
        self.clusterAuthorizedOperations = try reader.int32()
        var tags = try reader.tagCount()
        while tags > 0 {
            let tag = try reader.openTag()
            switch tag.number {
            case 10000:
                self.nodeId = try reader.int32()
            case 10001:
                self.timeMs = try reader.int64()
            case 10002:
                self.heardNodes = try reader.int32s(true)
            case 10003:
                let certificatesCount = try reader.arrayCount(true, wireBytes: 10, memoryBytes: MemoryLayout<NodeCertificate>.stride)
                self.certificates = []
                self.certificates.reserveCapacity(certificatesCount)
                for _ in 0..<certificatesCount { self.certificates.append(try NodeCertificate(from: &reader, version: version)) }
            case 10004:
                self.shardsLacking = try reader.int32()
            case 10005:
                let memoryCount = try reader.arrayCount(true, wireBytes: 18, memoryBytes: MemoryLayout<MemoryShare>.stride)
                self.memory = []
                self.memory.reserveCapacity(memoryCount)
                for _ in 0..<memoryCount { self.memory.append(try MemoryShare(from: &reader, version: version)) }
            case 10006:
                let compactionTroublesCount = try reader.arrayCount(true, wireBytes: 7, memoryBytes: MemoryLayout<CompactionTrouble>.stride)
                self.compactionTroubles = []
                self.compactionTroubles.reserveCapacity(compactionTroublesCount)
                for _ in 0..<compactionTroublesCount {
                    self.compactionTroubles.append(try CompactionTrouble(from: &reader, version: version))
                }
            case 10007:
                let refusalsCount = try reader.arrayCount(true, wireBytes: 19, memoryBytes: MemoryLayout<AccessRefusal>.stride)
                self.refusals = []
                self.refusals.reserveCapacity(refusalsCount)
                for _ in 0..<refusalsCount { self.refusals.append(try AccessRefusal(from: &reader, version: version)) }
            case 10008:
                self.metadataAgeMs = try reader.int64()
            case 10009:
                let quotaRestsCount = try reader.arrayCount(true, wireBytes: 11, memoryBytes: MemoryLayout<QuotaRest>.stride)
                self.quotaRests = []
                self.quotaRests.reserveCapacity(quotaRestsCount)
                for _ in 0..<quotaRestsCount { self.quotaRests.append(try QuotaRest(from: &reader, version: version)) }
            case 10010:
                let archivesCount = try reader.arrayCount(true, wireBytes: 19, memoryBytes: MemoryLayout<TopicArchive>.stride)
                self.archives = []
                self.archives.reserveCapacity(archivesCount)
                for _ in 0..<archivesCount { self.archives.append(try TopicArchive(from: &reader, version: version)) }
            case 10011:
                self.diskRoomBytes = try reader.int64()
            case 10012:
                self.release = try reader.string(true)
            case 10013:
                let problemsCount = try reader.arrayCount(true, wireBytes: 4, memoryBytes: MemoryLayout<ReportedProblem>.stride)
                self.problems = []
                self.problems.reserveCapacity(problemsCount)
                for _ in 0..<problemsCount { self.problems.append(try ReportedProblem(from: &reader, version: version)) }
            case 10014:
                let nodeStatesCount = try reader.arrayCount(true, wireBytes: 6, memoryBytes: MemoryLayout<RegisteredNode>.stride)
                self.nodeStates = []
                self.nodeStates.reserveCapacity(nodeStatesCount)
                for _ in 0..<nodeStatesCount { self.nodeStates.append(try RegisteredNode(from: &reader, version: version)) }
            case 10015:
                self.metadataVoters = try reader.int32s(true)
            case 10016:
                self.shardsWithoutLeader = try reader.int32()
            case 10017:
                let movesCount = try reader.arrayCount(true, wireBytes: 3, memoryBytes: MemoryLayout<MovingPartitions>.stride)
                self.moves = []
                self.moves.reserveCapacity(movesCount)
                for _ in 0..<movesCount { self.moves.append(try MovingPartitions(from: &reader, version: version)) }
            case 10018:
                self.balanceMode = try reader.string(true)
            case 10019:
                let inSyncMinimumsCount = try reader.arrayCount(true, wireBytes: 7, memoryBytes: MemoryLayout<InSyncMinimum>.stride)
                self.inSyncMinimums = []
                self.inSyncMinimums.reserveCapacity(inSyncMinimumsCount)
                for _ in 0..<inSyncMinimumsCount { self.inSyncMinimums.append(try InSyncMinimum(from: &reader, version: version)) }
            case 10030:
                let securityProblemsCount = try reader.arrayCount(true, wireBytes: 8, memoryBytes: MemoryLayout<SecurityProblem>.stride)
                self.securityProblems = []
                self.securityProblems.reserveCapacity(securityProblemsCount)
                for _ in 0..<securityProblemsCount { self.securityProblems.append(try SecurityProblem(from: &reader, version: version)) }
            case 10031:
                self.refusalsDropped = try reader.int64()
            case 10032:
                self.hiddenTopics = try reader.int32()
            case 10040:
                self.archiveFlushWaiting = try reader.int32()
            case 10041:
                let archiveFlushedCount = try reader.arrayCount(true, wireBytes: 7, memoryBytes: MemoryLayout<FlushedPartitions>.stride)
                self.archiveFlushed = []
                self.archiveFlushed.reserveCapacity(archiveFlushedCount)
                for _ in 0..<archiveFlushedCount { self.archiveFlushed.append(try FlushedPartitions(from: &reader, version: version)) }
            case 10100:
                self.registryStatus = try reader.int16()
            case 10102:
                self.registryBody = try reader.bytes(true)
            case 10200:
                self.mirrorResponse = try reader.bytes(true)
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
        if version >= 1 { writer.int8(self.endpointType) }
        writer.string(self.clusterId, true)
        writer.int32(self.controllerId)
        writer.arrayCount(self.brokers.count, true)
        for index in self.brokers.indices { self.brokers[index].write(to: &writer, version: version) }
        writer.int32(self.clusterAuthorizedOperations)
        var tags: UInt32 = 0
        let hasNodeId = self.nodeId != -1
        if hasNodeId { tags += 1 }
        let hasTimeMs = self.timeMs != -1
        if hasTimeMs { tags += 1 }
        let hasHeardNodes = !self.heardNodes.isEmpty
        if hasHeardNodes { tags += 1 }
        let hasCertificates = !self.certificates.isEmpty
        if hasCertificates { tags += 1 }
        let hasShardsLacking = self.shardsLacking != 0
        if hasShardsLacking { tags += 1 }
        let hasMemory = !self.memory.isEmpty
        if hasMemory { tags += 1 }
        let hasCompactionTroubles = !self.compactionTroubles.isEmpty
        if hasCompactionTroubles { tags += 1 }
        let hasRefusals = !self.refusals.isEmpty
        if hasRefusals { tags += 1 }
        let hasMetadataAgeMs = self.metadataAgeMs != -1
        if hasMetadataAgeMs { tags += 1 }
        let hasQuotaRests = !self.quotaRests.isEmpty
        if hasQuotaRests { tags += 1 }
        let hasArchives = !self.archives.isEmpty
        if hasArchives { tags += 1 }
        let hasDiskRoomBytes = self.diskRoomBytes != -1
        if hasDiskRoomBytes { tags += 1 }
        let hasRelease = self.release != ""
        if hasRelease { tags += 1 }
        let hasProblems = !self.problems.isEmpty
        if hasProblems { tags += 1 }
        let hasNodeStates = !self.nodeStates.isEmpty
        if hasNodeStates { tags += 1 }
        let hasMetadataVoters = !self.metadataVoters.isEmpty
        if hasMetadataVoters { tags += 1 }
        let hasShardsWithoutLeader = self.shardsWithoutLeader != 0
        if hasShardsWithoutLeader { tags += 1 }
        let hasMoves = !self.moves.isEmpty
        if hasMoves { tags += 1 }
        let hasBalanceMode = self.balanceMode != ""
        if hasBalanceMode { tags += 1 }
        let hasInSyncMinimums = !self.inSyncMinimums.isEmpty
        if hasInSyncMinimums { tags += 1 }
        let hasSecurityProblems = !self.securityProblems.isEmpty
        if hasSecurityProblems { tags += 1 }
        let hasRefusalsDropped = self.refusalsDropped != 0
        if hasRefusalsDropped { tags += 1 }
        let hasHiddenTopics = self.hiddenTopics != 0
        if hasHiddenTopics { tags += 1 }
        let hasArchiveFlushWaiting = self.archiveFlushWaiting != -1
        if hasArchiveFlushWaiting { tags += 1 }
        let hasArchiveFlushed = !self.archiveFlushed.isEmpty
        if hasArchiveFlushed { tags += 1 }
        let hasRegistryStatus = self.registryStatus != 0
        if hasRegistryStatus { tags += 1 }
        let hasRegistryBody = self.registryBody != ByteBuffer()
        if hasRegistryBody { tags += 1 }
        let hasMirrorResponse = self.mirrorResponse != ByteBuffer()
        if hasMirrorResponse { tags += 1 }
        writer.tagCount(tags)
        if hasNodeId {
            let mark = writer.beginTag(10000)
            writer.int32(self.nodeId)
            writer.endTag(mark)
        }
        if hasTimeMs {
            let mark = writer.beginTag(10001)
            writer.int64(self.timeMs)
            writer.endTag(mark)
        }
        if hasHeardNodes {
            let mark = writer.beginTag(10002)
            writer.int32s(self.heardNodes, true)
            writer.endTag(mark)
        }
        if hasCertificates {
            let mark = writer.beginTag(10003)
            writer.arrayCount(self.certificates.count, true)
            for index in self.certificates.indices { self.certificates[index].write(to: &writer, version: version) }
            writer.endTag(mark)
        }
        if hasShardsLacking {
            let mark = writer.beginTag(10004)
            writer.int32(self.shardsLacking)
            writer.endTag(mark)
        }
        if hasMemory {
            let mark = writer.beginTag(10005)
            writer.arrayCount(self.memory.count, true)
            for index in self.memory.indices { self.memory[index].write(to: &writer, version: version) }
            writer.endTag(mark)
        }
        if hasCompactionTroubles {
            let mark = writer.beginTag(10006)
            writer.arrayCount(self.compactionTroubles.count, true)
            for index in self.compactionTroubles.indices { self.compactionTroubles[index].write(to: &writer, version: version) }
            writer.endTag(mark)
        }
        if hasRefusals {
            let mark = writer.beginTag(10007)
            writer.arrayCount(self.refusals.count, true)
            for index in self.refusals.indices { self.refusals[index].write(to: &writer, version: version) }
            writer.endTag(mark)
        }
        if hasMetadataAgeMs {
            let mark = writer.beginTag(10008)
            writer.int64(self.metadataAgeMs)
            writer.endTag(mark)
        }
        if hasQuotaRests {
            let mark = writer.beginTag(10009)
            writer.arrayCount(self.quotaRests.count, true)
            for index in self.quotaRests.indices { self.quotaRests[index].write(to: &writer, version: version) }
            writer.endTag(mark)
        }
        if hasArchives {
            let mark = writer.beginTag(10010)
            writer.arrayCount(self.archives.count, true)
            for index in self.archives.indices { self.archives[index].write(to: &writer, version: version) }
            writer.endTag(mark)
        }
        if hasDiskRoomBytes {
            let mark = writer.beginTag(10011)
            writer.int64(self.diskRoomBytes)
            writer.endTag(mark)
        }
        if hasRelease {
            let mark = writer.beginTag(10012)
            writer.string(self.release, true)
            writer.endTag(mark)
        }
        if hasProblems {
            let mark = writer.beginTag(10013)
            writer.arrayCount(self.problems.count, true)
            for index in self.problems.indices { self.problems[index].write(to: &writer, version: version) }
            writer.endTag(mark)
        }
        if hasNodeStates {
            let mark = writer.beginTag(10014)
            writer.arrayCount(self.nodeStates.count, true)
            for index in self.nodeStates.indices { self.nodeStates[index].write(to: &writer, version: version) }
            writer.endTag(mark)
        }
        if hasMetadataVoters {
            let mark = writer.beginTag(10015)
            writer.int32s(self.metadataVoters, true)
            writer.endTag(mark)
        }
        if hasShardsWithoutLeader {
            let mark = writer.beginTag(10016)
            writer.int32(self.shardsWithoutLeader)
            writer.endTag(mark)
        }
        if hasMoves {
            let mark = writer.beginTag(10017)
            writer.arrayCount(self.moves.count, true)
            for index in self.moves.indices { self.moves[index].write(to: &writer, version: version) }
            writer.endTag(mark)
        }
        if hasBalanceMode {
            let mark = writer.beginTag(10018)
            writer.string(self.balanceMode, true)
            writer.endTag(mark)
        }
        if hasInSyncMinimums {
            let mark = writer.beginTag(10019)
            writer.arrayCount(self.inSyncMinimums.count, true)
            for index in self.inSyncMinimums.indices { self.inSyncMinimums[index].write(to: &writer, version: version) }
            writer.endTag(mark)
        }
        if hasSecurityProblems {
            let mark = writer.beginTag(10030)
            writer.arrayCount(self.securityProblems.count, true)
            for index in self.securityProblems.indices { self.securityProblems[index].write(to: &writer, version: version) }
            writer.endTag(mark)
        }
        if hasRefusalsDropped {
            let mark = writer.beginTag(10031)
            writer.int64(self.refusalsDropped)
            writer.endTag(mark)
        }
        if hasHiddenTopics {
            let mark = writer.beginTag(10032)
            writer.int32(self.hiddenTopics)
            writer.endTag(mark)
        }
        if hasArchiveFlushWaiting {
            let mark = writer.beginTag(10040)
            writer.int32(self.archiveFlushWaiting)
            writer.endTag(mark)
        }
        if hasArchiveFlushed {
            let mark = writer.beginTag(10041)
            writer.arrayCount(self.archiveFlushed.count, true)
            for index in self.archiveFlushed.indices { self.archiveFlushed[index].write(to: &writer, version: version) }
            writer.endTag(mark)
        }
        if hasRegistryStatus {
            let mark = writer.beginTag(10100)
            writer.int16(self.registryStatus)
            writer.endTag(mark)
        }
        if hasRegistryBody {
            let mark = writer.beginTag(10102)
            writer.bytes(self.registryBody, true)
            writer.endTag(mark)
        }
        if hasMirrorResponse {
            let mark = writer.beginTag(10200)
            writer.bytes(self.mirrorResponse, true)
            writer.endTag(mark)
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct DescribeClusterBroker: WireStruct {
        /// All versions.
        public var brokerId: Int32 = 0
        /// All versions.
        public var host: String = ""
        /// All versions.
        public var port: Int32 = 0
        /// All versions, may be null.
        public var rack: String?
        /// v2+.
        public var isFenced: Bool = false

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.brokerId = try reader.int32()
            self.host = try reader.string(true)
            self.port = try reader.int32()
            self.rack = try reader.nullableString(true)
            if version >= 2 { self.isFenced = try reader.bool() }
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.int32(self.brokerId)
            writer.string(self.host, true)
            writer.int32(self.port)
            writer.nullableString(self.rack, true)
            if version >= 2 { writer.bool(self.isFenced) }
            writer.noTags()
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct NodeCertificate: WireStruct {
        /// All versions.
        public var file: String = ""
        /// All versions.
        public var endsAtMs: Int64 = 0

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.file = try reader.string(true)
            self.endsAtMs = try reader.int64()
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.file, true)
            writer.int64(self.endsAtMs)
            writer.noTags()
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct MemoryShare: WireStruct {
        /// All versions.
        public var kind: String = ""
        /// All versions.
        public var bytes: Int64 = 0
        /// All versions.
        public var bytesMax: Int64 = 0

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.kind = try reader.string(true)
            self.bytes = try reader.int64()
            self.bytesMax = try reader.int64()
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.kind, true)
            writer.int64(self.bytes)
            writer.int64(self.bytesMax)
            writer.noTags()
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct CompactionTrouble: WireStruct {
        /// All versions.
        public var topic: String = ""
        /// All versions.
        public var partition: Int32 = 0
        /// All versions.
        public var cause: String = ""

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.topic = try reader.string(true)
            self.partition = try reader.int32()
            self.cause = try reader.string(true)
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.topic, true)
            writer.int32(self.partition)
            writer.string(self.cause, true)
            writer.noTags()
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct AccessRefusal: WireStruct {
        /// All versions.
        public var principal: String = ""
        /// All versions.
        public var address: String = ""
        /// All versions.
        public var operation: Int8 = 0
        /// All versions.
        public var resourceType: Int8 = 0
        /// All versions.
        public var resourceName: String = ""
        /// All versions.
        public var times: Int32 = 0
        /// All versions.
        public var lastMs: Int64 = 0
        /// All versions.
        public var isTrial: Bool = false

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.principal = try reader.string(true)
            self.address = try reader.string(true)
            self.operation = try reader.int8()
            self.resourceType = try reader.int8()
            self.resourceName = try reader.string(true)
            self.times = try reader.int32()
            self.lastMs = try reader.int64()
            self.isTrial = try reader.bool()
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.principal, true)
            writer.string(self.address, true)
            writer.int8(self.operation)
            writer.int8(self.resourceType)
            writer.string(self.resourceName, true)
            writer.int32(self.times)
            writer.int64(self.lastMs)
            writer.bool(self.isTrial)
            writer.noTags()
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct QuotaRest: WireStruct {
        /// All versions.
        public var quota: String = ""
        /// All versions.
        public var who: String = ""
        /// All versions.
        public var timeMs: Int64 = 0

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.quota = try reader.string(true)
            self.who = try reader.string(true)
            self.timeMs = try reader.int64()
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.quota, true)
            writer.string(self.who, true)
            writer.int64(self.timeMs)
            writer.noTags()
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct TopicArchive: WireStruct {
        /// All versions.
        public var topic: String = ""
        /// All versions.
        public var bytes: Int64 = 0
        /// All versions.
        public var waitingBytes: Int64 = 0
        /// All versions, may be null.
        public var trouble: String?

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.topic = try reader.string(true)
            self.bytes = try reader.int64()
            self.waitingBytes = try reader.int64()
            self.trouble = try reader.nullableString(true)
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.topic, true)
            writer.int64(self.bytes)
            writer.int64(self.waitingBytes)
            writer.nullableString(self.trouble, true)
            writer.noTags()
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct ReportedProblem: WireStruct {
        /// All versions.
        public var kind: String = ""
        /// All versions.
        public var text: String = ""
        /// All versions.
        public var remedy: String = ""

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.kind = try reader.string(true)
            self.text = try reader.string(true)
            self.remedy = try reader.string(true)
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.kind, true)
            writer.string(self.text, true)
            writer.string(self.remedy, true)
            writer.noTags()
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct RegisteredNode: WireStruct {
        /// All versions.
        public var nodeId: Int32 = 0
        /// All versions.
        public var state: String = ""
        /// All versions, may be null, tag 0.
        public var rack: String?
        /// All versions, tag 1.
        public var isCordoned: Bool = false
        /// All versions, tag 2.
        public var volumeBytes: Int64 = -1
        /// All versions, tag 3.
        public var storedBytes: Int64 = -1
        /// All versions, tag 4.
        public var roomBytes: Int64 = -1
        /// All versions, tag 5.
        public var isWronglyAdvertised: Bool = false

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.nodeId = try reader.int32()
            self.state = try reader.string(true)
            var tags = try reader.tagCount()
            while tags > 0 {
                let tag = try reader.openTag()
                switch tag.number {
                case 0:
                    self.rack = try reader.nullableString(true)
                case 1:
                    self.isCordoned = try reader.bool()
                case 2:
                    self.volumeBytes = try reader.int64()
                case 3:
                    self.storedBytes = try reader.int64()
                case 4:
                    self.roomBytes = try reader.int64()
                case 5:
                    self.isWronglyAdvertised = try reader.bool()
                default: reader.skipTag()
                }
                try reader.closeTag(tag)
                tags -= 1
            }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.int32(self.nodeId)
            writer.string(self.state, true)
            var tags: UInt32 = 0
            let hasRack = self.rack != nil
            if hasRack { tags += 1 }
            let hasIsCordoned = self.isCordoned != false
            if hasIsCordoned { tags += 1 }
            let hasVolumeBytes = self.volumeBytes != -1
            if hasVolumeBytes { tags += 1 }
            let hasStoredBytes = self.storedBytes != -1
            if hasStoredBytes { tags += 1 }
            let hasRoomBytes = self.roomBytes != -1
            if hasRoomBytes { tags += 1 }
            let hasIsWronglyAdvertised = self.isWronglyAdvertised != false
            if hasIsWronglyAdvertised { tags += 1 }
            writer.tagCount(tags)
            if hasRack {
                let mark = writer.beginTag(0)
                writer.nullableString(self.rack, true)
                writer.endTag(mark)
            }
            if hasIsCordoned {
                let mark = writer.beginTag(1)
                writer.bool(self.isCordoned)
                writer.endTag(mark)
            }
            if hasVolumeBytes {
                let mark = writer.beginTag(2)
                writer.int64(self.volumeBytes)
                writer.endTag(mark)
            }
            if hasStoredBytes {
                let mark = writer.beginTag(3)
                writer.int64(self.storedBytes)
                writer.endTag(mark)
            }
            if hasRoomBytes {
                let mark = writer.beginTag(4)
                writer.int64(self.roomBytes)
                writer.endTag(mark)
            }
            if hasIsWronglyAdvertised {
                let mark = writer.beginTag(5)
                writer.bool(self.isWronglyAdvertised)
                writer.endTag(mark)
            }
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct MovingPartitions: WireStruct {
        /// All versions.
        public var topic: String = ""
        /// All versions.
        public var partitions: [Int32] = []
        /// All versions, tag 0.
        public var former: [FormerReplicas] = []
        /// All versions, tag 1.
        public var targets: [MoveTarget] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.topic = try reader.string(true)
            self.partitions = try reader.int32s(true)
            var tags = try reader.tagCount()
            while tags > 0 {
                let tag = try reader.openTag()
                switch tag.number {
                case 0:
                    let formerCount = try reader.arrayCount(true, wireBytes: 2, memoryBytes: MemoryLayout<FormerReplicas>.stride)
                    self.former = []
                    self.former.reserveCapacity(formerCount)
                    for _ in 0..<formerCount { self.former.append(try FormerReplicas(from: &reader, version: version)) }
                case 1:
                    let targetsCount = try reader.arrayCount(true, wireBytes: 3, memoryBytes: MemoryLayout<MoveTarget>.stride)
                    self.targets = []
                    self.targets.reserveCapacity(targetsCount)
                    for _ in 0..<targetsCount { self.targets.append(try MoveTarget(from: &reader, version: version)) }
                default: reader.skipTag()
                }
                try reader.closeTag(tag)
                tags -= 1
            }
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.topic, true)
            writer.int32s(self.partitions, true)
            var tags: UInt32 = 0
            let hasFormer = !self.former.isEmpty
            if hasFormer { tags += 1 }
            let hasTargets = !self.targets.isEmpty
            if hasTargets { tags += 1 }
            writer.tagCount(tags)
            if hasFormer {
                let mark = writer.beginTag(0)
                writer.arrayCount(self.former.count, true)
                for index in self.former.indices { self.former[index].write(to: &writer, version: version) }
                writer.endTag(mark)
            }
            if hasTargets {
                let mark = writer.beginTag(1)
                writer.arrayCount(self.targets.count, true)
                for index in self.targets.indices { self.targets[index].write(to: &writer, version: version) }
                writer.endTag(mark)
            }
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct FormerReplicas: WireStruct {
        /// All versions.
        public var nodes: [Int32] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.nodes = try reader.int32s(true)
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.int32s(self.nodes, true)
            writer.noTags()
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct MoveTarget: WireStruct {
        /// All versions.
        public var nodes: [Int32] = []
        /// All versions.
        public var reason: String = ""

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.nodes = try reader.int32s(true)
            self.reason = try reader.string(true)
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.int32s(self.nodes, true)
            writer.string(self.reason, true)
            writer.noTags()
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct InSyncMinimum: WireStruct {
        /// All versions.
        public var topic: String = ""
        /// All versions.
        public var replicas: Int32 = 0
        /// All versions.
        public var leaderless: [Int32] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.topic = try reader.string(true)
            self.replicas = try reader.int32()
            self.leaderless = try reader.int32s(true)
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.topic, true)
            writer.int32(self.replicas)
            writer.int32s(self.leaderless, true)
            writer.noTags()
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct SecurityProblem: WireStruct {
        /// All versions.
        public var nodeId: Int32 = 0
        /// All versions.
        public var kind: String = ""
        /// All versions.
        public var text: String = ""
        /// All versions.
        public var remedy: String = ""

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.nodeId = try reader.int32()
            self.kind = try reader.string(true)
            self.text = try reader.string(true)
            self.remedy = try reader.string(true)
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.int32(self.nodeId)
            writer.string(self.kind, true)
            writer.string(self.text, true)
            writer.string(self.remedy, true)
            writer.noTags()
        }
    }
}

extension DescribeClusterResponse {
    /// Within ``DescribeClusterResponse``.
    public struct FlushedPartitions: WireStruct {
        /// All versions.
        public var topic: String = ""
        /// All versions.
        public var partitionCount: Int32 = 0
        /// All versions.
        public var partitions: [Int32] = []

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.topic = try reader.string(true)
            self.partitionCount = try reader.int32()
            self.partitions = try reader.int32s(true)
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.topic, true)
            writer.int32(self.partitionCount)
            writer.int32s(self.partitions, true)
            writer.noTags()
        }
    }
}
