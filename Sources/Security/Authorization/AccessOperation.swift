/// An ACL operation. The raw values are Kafka's.
public enum AccessOperation: Int8, CaseIterable, Sendable {
    case all = 2
    case read, write, create, delete, alter, describe, clusterAction, describeConfigs, alterConfigs, idempotentWrite, createTokens
    case describeTokens, twoPhaseCommit
}

extension AccessOperation: CustomStringConvertible {
    /// The names as Kafka's tools print them.
    private static let names = [
        "All", "Read", "Write", "Create", "Delete", "Alter", "Describe", "ClusterAction", "DescribeConfigs", "AlterConfigs",
        "IdempotentWrite",
        "CreateTokens", "DescribeTokens", "TwoPhaseCommit",
    ]

    public var description: String { Self.names[Int(rawValue - Self.all.rawValue)] }

    /// - Parameter name: in any spelling: `DescribeConfigs`, `describe-configs`, `DESCRIBE_CONFIGS`.
    public init?(name: String) {
        let wanted = name.lowercased().filter { $0 != "_" && $0 != "-" }
        guard let known = Self.allCases.first(where: { $0.description.lowercased() == wanted }) else { return nil }
        self = known
    }
}

/// A set of operations with one bit per raw value, as responses report authorized operations (KIP-430).
public struct OperationSet: OptionSet, Hashable, Sendable {
    public let rawValue: Int32

    public init(rawValue: Int32) { self.rawValue = rawValue }

    public init(_ operations: AccessOperation...) { rawValue = operations.reduce(0) { $0 | 1 << Int32($1.rawValue) } }

    public static let every = OperationSet(rawValue: ~0)

    /// The operations that an Allow ACL for `operation` grants: Read implies Describe, for example. A Deny ACL implies nothing further.
    static func allowed(by operation: AccessOperation) -> OperationSet {
        switch operation {
        case .all: every
        case .read, .write, .delete, .alter: OperationSet(operation, .describe)
        case .alterConfigs: OperationSet(operation, .describeConfigs)
        default: OperationSet(operation)
        }
    }

    static func denied(by operation: AccessOperation) -> OperationSet { operation == .all ? every : OperationSet(operation) }
}

extension ResourceType {
    /// The operations that apply to resources of this type.
    public var operations: OperationSet {
        switch self {
        case .topic: OperationSet(.read, .write, .create, .delete, .alter, .describe, .describeConfigs, .alterConfigs)
        case .group: OperationSet(.read, .delete, .describe, .describeConfigs, .alterConfigs)
        case .cluster:
            OperationSet(.create, .alter, .describe, .clusterAction, .describeConfigs, .alterConfigs, .idempotentWrite)
        case .transactionalID: OperationSet(.write, .describe, .twoPhaseCommit)
        case .delegationToken: OperationSet(.describe)
        case .user: OperationSet(.createTokens, .describeTokens)
        }
    }
}
