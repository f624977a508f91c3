import HashTreeCollections
public import KafkaProtocol

/// All quotas of a cluster. Copies share structure.
public struct QuotaTable: Sendable {
    private var values = TreeDictionary<QuotaEntity, [Quota: Double]>()

    public init() {}

    public var isEmpty: Bool { values.isEmpty }
    /// The number of entities that have quotas.
    public var count: Int { values.count }

    public subscript(_ entity: QuotaEntity) -> [Quota: Double] {
        get { values[entity] ?? [:] }
        set { values[entity] = newValue.isEmpty ? nil : newValue }
    }

    /// The entities that match a filter, sorted.
    public func matching(_ filter: QuotaFilter = QuotaFilter()) -> [(entity: QuotaEntity, quotas: [Quota: Double])] {
        values.filter { filter.matches($0.key) }.map { ($0.key, $0.value) }.sorted { $0.entity < $1.entity }
    }

    /// The quota that applies to a client. As in Kafka, a user's quota takes precedence over a client id's, and a name over a default.
    public func limit(_ quota: Quota, user: Name, clientID: Name) -> QuotaLimit? {
        let user = QuotaEntity.Part.named(user)
        let clientID = QuotaEntity.Part.named(clientID)
        func find(_ source: QuotaEntity) -> QuotaLimit? {
            guard let value = values[source]?[quota] else { return nil }
            let payer = QuotaEntity(user: source.user == nil ? nil : user, clientID: source.clientID == nil ? nil : clientID)
            return QuotaLimit(quota, value, of: payer, setFor: source)
        }
        for owner in [user, .default, nil] as [QuotaEntity.Part?] {
            for program in [clientID, .default, nil] as [QuotaEntity.Part?] where owner != nil || program != nil {
                if let limit = find(QuotaEntity(user: owner, clientID: program)) { return limit }
            }
        }
        return nil
    }

    /// The quota that applies to an address.
    public func limit(_ quota: Quota, address: Name) -> QuotaLimit? {
        let address = QuotaEntity.Part.named(address)
        for part in [address, .default] {
            let source = QuotaEntity(address: part)
            if let value = values[source]?[quota] { return QuotaLimit(quota, value, of: QuotaEntity(address: address), setFor: source) }
        }
        return nil
    }
}

/// Selects quota entities, as DescribeClientQuotas does.
public struct QuotaFilter: Sendable {
    public enum Match: Sendable {
        case exactly(QuotaEntity.Part)
        case any
    }

    /// The condition for each entity type. A type without a condition matches anything, unless ``isStrict`` is set.
    public var parts: [QuotaEntity.PartType: Match] = [:]
    /// Whether to exclude entities that have a type without a condition.
    public var isStrict = false

    public init() {}

    func matches(_ entity: QuotaEntity) -> Bool {
        QuotaEntity.PartType.allCases.allSatisfy { matches(entity[$0], parts[$0]) }
    }

    private func matches(_ part: QuotaEntity.Part?, _ wanted: Match?) -> Bool {
        switch wanted {
        case nil: part == nil || !isStrict
        case .any: part != nil
        case .exactly(let wanted): part == wanted
        }
    }
}
