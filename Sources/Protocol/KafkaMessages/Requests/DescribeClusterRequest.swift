// Made by schema-compiler from Schemas/DescribeCluster.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol
public import NIOCore

/// Tells the cluster's id, brokers and controller. The fields with tags from 10000 on are Martlet's. They are the reply to `DescribeNode`,
/// and the form that the operations of MartletAdmin had up to release 0.4.0.
///
/// Request, v0 to v2, flexible.
public struct DescribeClusterRequest: RequestMessage {
    public typealias Response = DescribeClusterResponse
    public static let apiKey = ApiKey.describeCluster
    public static let versions: ClosedRange<Int16> = 0...2
    public static let firstFlexibleVersion: Int16 = 0

    /// All versions.
    public var includeClusterAuthorizedOperations: Bool = false
    /// v1+.
    public var endpointType: Int8 = 1
    /// v2+.
    public var includeFencedBrokers: Bool = false
    /// All versions, tag 10000.
    public var includeNode: Bool = false
    /// All versions, tag 10040.
    public var archiveFlushId: Int64 = 0
    /// All versions, tag 10100.
    public var registryMethod: String = ""
    /// All versions, tag 10101.
    public var registryTarget: String = ""
    /// All versions, tag 10102.
    public var registryBody: ByteBuffer = ByteBuffer()
    /// All versions, tag 10200.
    public var mirrorRequest: ByteBuffer = ByteBuffer()

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        self.includeClusterAuthorizedOperations = try reader.bool()
        if version >= 1 { self.endpointType = try reader.int8() }
        if version >= 2 { self.includeFencedBrokers = try reader.bool() }
        var tags = try reader.tagCount()
        while tags > 0 {
            let tag = try reader.openTag()
            switch tag.number {
            case 10000:
                self.includeNode = try reader.bool()
            case 10040:
                self.archiveFlushId = try reader.int64()
            case 10100:
                self.registryMethod = try reader.string(true)
            case 10101:
                self.registryTarget = try reader.string(true)
            case 10102:
                self.registryBody = try reader.bytes(true)
            case 10200:
                self.mirrorRequest = try reader.bytes(true)
            default: reader.skipTag()
            }
            try reader.closeTag(tag)
            tags -= 1
        }
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        writer.bool(self.includeClusterAuthorizedOperations)
        if version >= 1 { writer.int8(self.endpointType) }
        if version >= 2 { writer.bool(self.includeFencedBrokers) }
        var tags: UInt32 = 0
        let hasIncludeNode = self.includeNode != false
        if hasIncludeNode { tags += 1 }
        let hasArchiveFlushId = self.archiveFlushId != 0
        if hasArchiveFlushId { tags += 1 }
        let hasRegistryMethod = self.registryMethod != ""
        if hasRegistryMethod { tags += 1 }
        let hasRegistryTarget = self.registryTarget != ""
        if hasRegistryTarget { tags += 1 }
        let hasRegistryBody = self.registryBody != ByteBuffer()
        if hasRegistryBody { tags += 1 }
        let hasMirrorRequest = self.mirrorRequest != ByteBuffer()
        if hasMirrorRequest { tags += 1 }
        writer.tagCount(tags)
        if hasIncludeNode {
            let mark = writer.beginTag(10000)
            writer.bool(self.includeNode)
            writer.endTag(mark)
        }
        if hasArchiveFlushId {
            let mark = writer.beginTag(10040)
            writer.int64(self.archiveFlushId)
            writer.endTag(mark)
        }
        if hasRegistryMethod {
            let mark = writer.beginTag(10100)
            writer.string(self.registryMethod, true)
            writer.endTag(mark)
        }
        if hasRegistryTarget {
            let mark = writer.beginTag(10101)
            writer.string(self.registryTarget, true)
            writer.endTag(mark)
        }
        if hasRegistryBody {
            let mark = writer.beginTag(10102)
            writer.bytes(self.registryBody, true)
            writer.endTag(mark)
        }
        if hasMirrorRequest {
            let mark = writer.beginTag(10200)
            writer.bytes(self.mirrorRequest, true)
            writer.endTag(mark)
        }
    }
}
