// Made by schema-compiler from Schemas/ApiVersions.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol

/// Tells which versions of which APIs are served, and the cluster's features.
///
/// Request, v0 to v5, flexible from v3 on.
public struct ApiVersionsRequest: RequestMessage {
    public typealias Response = ApiVersionsResponse
    public static let apiKey = ApiKey.apiVersions
    public static let versions: ClosedRange<Int16> = 0...5
    public static let firstFlexibleVersion: Int16 = 3

    /// v3+.
    public var clientSoftwareName: String = ""
    /// v3+.
    public var clientSoftwareVersion: String = ""
    /// v5+, may be null.
    public var clusterId: String?
    /// v5+.
    public var nodeId: Int32 = -1

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let flexible = version >= 3
        if version >= 3 { self.clientSoftwareName = try reader.string(flexible) }
        if version >= 3 { self.clientSoftwareVersion = try reader.string(flexible) }
        if version >= 5 { self.clusterId = try reader.nullableString(flexible) }
        if version >= 5 { self.nodeId = try reader.int32() }
        if flexible { try reader.skipTags() }
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        let flexible = version >= 3
        if version >= 3 { writer.string(self.clientSoftwareName, flexible) }
        if version >= 3 { writer.string(self.clientSoftwareVersion, flexible) }
        if version >= 5 { writer.nullableString(self.clusterId, flexible) }
        if version >= 5 { writer.int32(self.nodeId) }
        if flexible { writer.noTags() }
    }
}
