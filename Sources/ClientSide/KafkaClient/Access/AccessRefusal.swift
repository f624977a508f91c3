public import Authorization
public import Environment
import KafkaMessages

/// An operation that a node's ACLs denied to a client.
public struct AccessRefusal: Hashable, Sendable {
    public var principal: String
    public var address: String
    public var operation: AccessOperation
    public var resource: ResourcePattern
    public var times: Int
    public var last: WallTime
    /// The operation was allowed anyway, because the node only evaluates its ACLs and does not enforce them.
    public var isTrial: Bool

    /// Returns nil if a newer node reports an operation or a resource type that this client does not know.
    init?(_ reported: DescribeClusterResponse.AccessRefusal) {
        guard let operation = AccessOperation(rawValue: reported.operation), let type = ResourceType(rawValue: reported.resourceType) else {
            return nil
        }
        principal = reported.principal
        address = reported.address
        self.operation = operation
        resource = ResourcePattern(type, reported.resourceName)
        times = Int(reported.times)
        last = WallTime(milliseconds: reported.lastMs)
        isTrial = reported.isTrial
    }
}
