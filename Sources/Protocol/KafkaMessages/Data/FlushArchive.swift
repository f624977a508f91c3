// Made by schema-compiler from Schemas/AdminOperations.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol

/// An operation of MartletAdmin, or its reply. It has one version, and grows by tagged fields.
///
/// Data, v0, flexible.
public struct FlushArchive: WireMessage {
    public static let versions: ClosedRange<Int16> = 0...0
    public static let firstFlexibleVersion: Int16 = 0

    /// All versions.
    public var id: Int64 = 0

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        self.id = try reader.int64()
        try reader.skipTags()
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        writer.int64(self.id)
        writer.noTags()
    }
}
