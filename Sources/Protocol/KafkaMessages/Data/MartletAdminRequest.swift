// Made by schema-compiler from Schemas/MartletAdmin.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol
public import NIOCore

/// Martlet's private API, which carries one `AdminOperation` and its reply. It is not declared with `api`, because it has no case in
/// `ApiKey`.
///
/// Data, v0, flexible.
public struct MartletAdminRequest: WireMessage {
    public static let versions: ClosedRange<Int16> = 0...0
    public static let firstFlexibleVersion: Int16 = 0

    /// All versions.
    public var operation: String = ""
    /// All versions.
    public var body: ByteBuffer = ByteBuffer()

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        self.operation = try reader.string(true)
        self.body = try reader.bytes(true)
        try reader.skipTags()
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        writer.string(self.operation, true)
        writer.bytes(self.body, true)
        writer.noTags()
    }
}
