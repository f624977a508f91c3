public import KafkaProtocol

/// A Kafka ACL: it allows or denies a principal an operation on some resources, from some hosts.
public struct AccessRule: Hashable, Sendable {
    public var resource: ResourcePattern
    /// `User:alice`, or `User:*` for all users.
    public var principal: Name
    /// An address, a range of them (`10.0.0.0/8`), or `*`.
    public var host: Name
    public var operation: AccessOperation
    public var permission: Permission

    public init(
        _ permission: Permission, _ operation: AccessOperation, on resource: ResourcePattern, to principal: String, from host: String = "*"
    ) {
        self.resource = resource
        self.principal = Name(principal)
        self.host = Name(host)
        self.operation = operation
        self.permission = permission
    }

    /// The wildcard principal.
    public static let everybody = Name("User:*")
}

extension AccessRule: Comparable {
    /// By resource, then by principal.
    public static func < (one: AccessRule, other: AccessRule) -> Bool {
        if one.resource != other.resource { return one.resource < other.resource }
        if one.principal != other.principal { return one.principal < other.principal }
        if one.host != other.host { return one.host < other.host }
        return (one.operation.rawValue, one.permission.rawValue) < (other.operation.rawValue, other.permission.rawValue)
    }
}

extension AccessRule: CustomStringConvertible {
    public var description: String { "\(permission) \(operation) on \(resource) to \(principal.text) from \(host.text)" }
}

/// The type of resource that an ACL applies to. The raw values are Kafka's.
public enum ResourceType: Int8, CaseIterable, Sendable {
    case topic = 2
    case group, cluster, transactionalID, delegationToken, user

    /// The name of the only resource of type ``cluster``.
    public static let clusterName = "kafka-cluster"
}

/// The resources that an ACL covers: one name, all names with a prefix, or all names (`*`).
public struct ResourcePattern: Hashable, Sendable {
    public var type: ResourceType
    public var name: Name
    public var isPrefix: Bool

    public init(_ type: ResourceType, _ name: String, isPrefix: Bool = false) {
        self.type = type
        self.name = Name(name)
        self.isPrefix = isPrefix
    }

    public static let cluster = ResourcePattern(.cluster, ResourceType.clusterName)

    /// Kafka's clients fail on a resource type that they do not know. A subject of the schema registry is therefore a topic resource, with
    /// a name that no topic can have.
    private static let subjectPrefix = "/subjects/"

    /// - Parameter name: `*` for all subjects.
    package static func subject(_ name: String, isPrefix: Bool = false) -> ResourcePattern {
        name == "*"
            ? ResourcePattern(.topic, subjectPrefix, isPrefix: true) : ResourcePattern(.topic, subjectPrefix + name, isPrefix: isPrefix)
    }

    /// Covers every resource of its type.
    public var isEverything: Bool { !isPrefix && name.text == "*" }

    public func covers(_ name: String) -> Bool {
        isEverything || (isPrefix ? name.utf8.starts(with: self.name.text.utf8) : self.name.text.hasSameBytes(as: name))
    }
}

extension ResourcePattern: Comparable {
    public static func < (one: ResourcePattern, other: ResourcePattern) -> Bool {
        if one.type != other.type { return one.type.rawValue < other.type.rawValue }
        if one.name != other.name { return one.name < other.name }
        return !one.isPrefix && other.isPrefix
    }
}

extension ResourcePattern: CustomStringConvertible {
    public var description: String {
        if type == .cluster { return "the cluster" }
        if type == .topic, name.text.hasPrefix(Self.subjectPrefix) {
            return self == .subject("*")
                ? "every subject" : "subject \(name.text.dropFirst(Self.subjectPrefix.count))\(isPrefix ? "..." : "")"
        }
        return isEverything ? "every \(type)" : "\(type) \(name.text)\(isPrefix ? "..." : "")"
    }
}

extension ResourceType: CustomStringConvertible {
    public var description: String {
        switch self {
        case .topic: "topic"
        case .group: "group"
        case .cluster: "cluster"
        case .transactionalID: "transactional id"
        case .delegationToken: "delegation token"
        case .user: "user"
        }
    }
}

public enum Permission: Int8, CaseIterable, Sendable {
    case deny = 2
    case allow
}
