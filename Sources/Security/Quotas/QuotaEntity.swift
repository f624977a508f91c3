public import KafkaProtocol

/// The subject of a quota: a user, a client id, both together, or an address.
public struct QuotaEntity: Hashable, Sendable {
    public enum Part: Hashable, Sendable {
        /// Applies to all names that have no quota of their own.
        case `default`
        case named(Name)
    }

    /// The entity types, with Kafka's names, in the order in which responses list them.
    public enum PartType: String, CaseIterable, Sendable {
        case clientID = "client-id"
        case user
        case address = "ip"
    }

    public var user: Part?
    public var clientID: Part?
    public var address: Part?

    public init(user: Part? = nil, clientID: Part? = nil, address: Part? = nil) {
        self.user = user
        self.clientID = clientID
        self.address = address
    }

    public var parts: [(type: PartType, part: Part)] { PartType.allCases.compactMap { type in self[type].map { (type, $0) } } }

    public subscript(_ type: PartType) -> Part? {
        get {
            switch type {
            case .clientID: clientID
            case .user: user
            case .address: address
            }
        }
        set {
            switch type {
            case .clientID: clientID = newValue
            case .user: user = newValue
            case .address: address = newValue
            }
        }
    }
}

extension QuotaEntity.Part: Comparable {
    /// nil for the default.
    public var name: Name? {
        switch self {
        case .default: nil
        case .named(let name): name
        }
    }

    /// - Parameter name: nil stands for the default.
    public init(_ name: String?) { self = name.map { .named(Name($0)) } ?? .default }

    public static func < (one: Self, other: Self) -> Bool {
        guard let name = other.name else { return false }
        return one.name.map { $0 < name } ?? true
    }
}

extension QuotaEntity: Comparable {
    public static func < (one: QuotaEntity, other: QuotaEntity) -> Bool {
        for (part, otherPart) in [(one.user, other.user), (one.clientID, other.clientID), (one.address, other.address)]
        where part != otherPart {
            guard let otherPart else { return false }
            return part.map { $0 < otherPart } ?? true
        }
        return false
    }
}

extension QuotaEntity: CustomStringConvertible {
    public var description: String {
        parts.reversed().map { type, part in part.name.map { "\(type.rawValue) \($0.text)" } ?? "every other \(type.rawValue)" }
            .joined(separator: " with ")
    }
}
