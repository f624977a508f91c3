// Made by schema-compiler from Schemas/AdminOperations.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol

/// An operation of MartletAdmin, or its reply. It has one version, and grows by tagged fields.
///
/// Data, v0, flexible.
public struct BalanceClusterReply: WireMessage {
    public static let versions: ClosedRange<Int16> = 0...0
    public static let firstFlexibleVersion: Int16 = 0

    /// All versions.
    public var errorCode: ErrorCode = .none
    /// All versions, may be null.
    public var errorMessage: String? = ""
    /// All versions.
    public var mode: String = ""
    /// All versions.
    public var isRequested: Bool = false
    /// All versions, may be null.
    public var pause: String? = ""
    /// All versions.
    public var obstacles: [String] = []
    /// All versions.
    public var manualCount: Int32 = 0
    /// All versions.
    public var runningCount: Int32 = 0
    /// All versions.
    public var moveCount: Int32 = 0
    /// All versions.
    public var copiedBytes: Int64 = 0
    /// All versions.
    public var cancelledCount: Int32 = 0
    /// All versions.
    public var voters: [Int32] = []
    /// All versions.
    public var plannedVoters: [Int32] = []
    /// All versions.
    public var moves: [BalanceMove] = []

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        self.errorCode = try reader.errorCode()
        self.errorMessage = try reader.nullableString(true)
        self.mode = try reader.string(true)
        self.isRequested = try reader.bool()
        self.pause = try reader.nullableString(true)
        self.obstacles = try reader.strings(true)
        self.manualCount = try reader.int32()
        self.runningCount = try reader.int32()
        self.moveCount = try reader.int32()
        self.copiedBytes = try reader.int64()
        self.cancelledCount = try reader.int32()
        self.voters = try reader.int32s(true)
        self.plannedVoters = try reader.int32s(true)
        let movesCount = try reader.arrayCount(true, wireBytes: 17, memoryBytes: MemoryLayout<BalanceMove>.stride)
        self.moves.reserveCapacity(movesCount)
        for _ in 0..<movesCount { self.moves.append(try BalanceMove(from: &reader, version: version)) }
        try reader.skipTags()
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        writer.errorCode(self.errorCode)
        writer.nullableString(self.errorMessage, true)
        writer.string(self.mode, true)
        writer.bool(self.isRequested)
        writer.nullableString(self.pause, true)
        writer.strings(self.obstacles, true)
        writer.int32(self.manualCount)
        writer.int32(self.runningCount)
        writer.int32(self.moveCount)
        writer.int64(self.copiedBytes)
        writer.int32(self.cancelledCount)
        writer.int32s(self.voters, true)
        writer.int32s(self.plannedVoters, true)
        writer.arrayCount(self.moves.count, true)
        for index in self.moves.indices { self.moves[index].write(to: &writer, version: version) }
        writer.noTags()
    }
}

extension BalanceClusterReply {
    /// Within ``BalanceClusterReply``.
    public struct BalanceMove: WireStruct {
        /// All versions.
        public var topic: String = ""
        /// All versions.
        public var partition: Int32 = 0
        /// All versions.
        public var fromNodes: [Int32] = []
        /// All versions.
        public var toNodes: [Int32] = []
        /// All versions.
        public var copiedBytes: Int64 = 0
        /// All versions.
        public var reason: String = ""

        public init() {}

        public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
            self.topic = try reader.string(true)
            self.partition = try reader.int32()
            self.fromNodes = try reader.int32s(true)
            self.toNodes = try reader.int32s(true)
            self.copiedBytes = try reader.int64()
            self.reason = try reader.string(true)
            try reader.skipTags()
        }

        public func write(to writer: inout WireWriter, version: Int16) {
            writer.string(self.topic, true)
            writer.int32(self.partition)
            writer.int32s(self.fromNodes, true)
            writer.int32s(self.toNodes, true)
            writer.int64(self.copiedBytes)
            writer.string(self.reason, true)
            writer.noTags()
        }
    }
}
