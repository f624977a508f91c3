// Made by schema-compiler from Schemas/MartletAdmin.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol
public import NIOCore

/// Martlet's private API, which carries one `AdminOperation` and its reply. It is not declared with `api`, because it has no case in
/// `ApiKey`.
///
/// Data, v0, flexible.
public struct MartletAdminResponse: WireMessage {
    public static let versions: ClosedRange<Int16> = 0...0
    public static let firstFlexibleVersion: Int16 = 0

    /// All versions.
    public var throttleTimeMs: Int32 = 0
    /// All versions.
    public var errorCode: ErrorCode = .none
    /// All versions, may be null.
    public var errorMessage: String?
    /// All versions.
    public var body: ByteBuffer = ByteBuffer()

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        self.throttleTimeMs = try reader.int32()
        self.errorCode = try reader.errorCode()
        self.errorMessage = try reader.nullableString(true)
        self.body = try reader.bytes(true)
        try reader.skipTags()
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        writer.int32(self.throttleTimeMs)
        writer.errorCode(self.errorCode)
        writer.nullableString(self.errorMessage, true)
        writer.bytes(self.body, true)
        writer.noTags()
    }
}
