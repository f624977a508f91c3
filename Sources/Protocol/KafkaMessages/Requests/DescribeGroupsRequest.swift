// Made by schema-compiler from Schemas/DescribeGroups.schema. Do not edit: change the schema and run it again.

public import KafkaProtocol

/// Tells state and members of classic groups. The fields with tags from 10000 on are Martlet's: other servers do not read what asks for
/// them.
///
/// Request, v0 to v6, flexible from v5 on.
public struct DescribeGroupsRequest: RequestMessage {
    public typealias Response = DescribeGroupsResponse
    public static let apiKey = ApiKey.describeGroups
    public static let versions: ClosedRange<Int16> = 0...6
    public static let firstFlexibleVersion: Int16 = 5

    /// All versions.
    public var groups: [String] = []
    /// v3+.
    public var includeAuthorizedOperations: Bool = false
    /// v5+, tag 10000.
    public var explainRebalances: Bool = false

    public init() {}

    public init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let flexible = version >= 5
        self.groups = try reader.strings(flexible)
        if version >= 3 { self.includeAuthorizedOperations = try reader.bool() }
        if flexible {
            var tags = try reader.tagCount()
            while tags > 0 {
                let tag = try reader.openTag()
                switch tag.number {
                case 10000:
                    self.explainRebalances = try reader.bool()
                default: reader.skipTag()
                }
                try reader.closeTag(tag)
                tags -= 1
            }
        }
    }

    public func write(to writer: inout WireWriter, version: Int16) {
        let flexible = version >= 5
        writer.strings(self.groups, flexible)
        if version >= 3 { writer.bool(self.includeAuthorizedOperations) }
        if flexible {
            var tags: UInt32 = 0
            let hasExplainRebalances = version >= 5 && self.explainRebalances != false
            if hasExplainRebalances { tags += 1 }
            writer.tagCount(tags)
            if hasExplainRebalances {
                let mark = writer.beginTag(10000)
                writer.bool(self.explainRebalances)
                writer.endTag(mark)
            }
        }
    }
}
