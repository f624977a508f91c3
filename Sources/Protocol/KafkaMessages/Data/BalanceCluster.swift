// Made by schema-compiler from Schemas/AdminOperations.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol

/// An operation of MartletAdmin, or its reply. It has one version, and grows by tagged fields.
///
/// Data, v0, flexible.
public struct BalanceCluster: WireMessage {
    public static let versions: ClosedRange<Int16> = 0...0
    public static let firstFlexibleVersion: Int16 = 0

    /// All versions.
    public var action: Int8 = 0
    /// All versions.
    public var includesManual: Bool = false
    /// All versions.
    public var leaving: [Int32] = []
    /// All versions.
    public var acceptsFewerRacks: Bool = false
    /// All versions.
    public var movesMax: Int32 = 0

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        self.action = try reader.int8()
        self.includesManual = try reader.bool()
        self.leaving = try reader.int32s(true)
        self.acceptsFewerRacks = try reader.bool()
        self.movesMax = try reader.int32()
        try reader.skipTags()
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        writer.int8(self.action)
        writer.bool(self.includesManual)
        writer.int32s(self.leaving, true)
        writer.bool(self.acceptsFewerRacks)
        writer.int32(self.movesMax)
        writer.noTags()
    }
}
