import KafkaProtocol
public import Quotas
import Replication

/// Quotas of one entity as they are to be, by the names that a request has for them; nil: it is to have none.
public struct QuotaChange: Sendable {
    public var entity: QuotaEntity
    public var values: [String: Double?]

    public init(_ entity: QuotaEntity, _ values: [String: Double?]) {
        self.entity = entity
        self.values = values
    }
}

extension MetadataImage {
    /// Entities with quotas that a cluster may have.
    public static let quotasMax = 100_000
    /// Bytes of a name.
    private static let nameBytesMax = 4096

    /// Decides on changes of quotas, each entity by itself.
    /// - Returns: for each, why it was refused; nil if it was not.
    public func alterQuotas(_ changes: [QuotaChange], validateOnly: Bool) -> MetadataDecision<[OperationError?]> {
        decide(changes, validateOnly: validateOnly) { (image, change) throws(OperationError) in try image.command(for: change) }
    }

    /// nil: nothing changes.
    private func command(for change: QuotaChange) throws(OperationError) -> MetadataCommand? {
        let allowed = Quota.all(for: change.entity)
        var values: [Quota: Double?] = [:]
        for (name, value) in change.values.sorted(by: { $0.key < $1.key }) {
            guard let quota = Quota(rawValue: name), allowed.contains(quota) else {
                // There is nothing to take back.
                if value == nil { continue }
                throw OperationError(.invalidRequest, "Invalid configuration key \(name)")
            }
            if let value, let objection = quota.objection(to: value) { throw OperationError(.invalidRequest, objection) }
            if quotas[change.entity][quota] != value { values[quota] = .some(value) }
        }
        guard !values.isEmpty else { return nil }
        try require(FeatureLevel.quotas, toStore: "quotas")
        guard change.entity.parts.allSatisfy({ ($0.part.name?.text.utf8.count ?? 0) <= Self.nameBytesMax }) else {
            throw OperationError(.invalidRequest, "a name may have at most \(Self.nameBytesMax) bytes")
        }
        guard quotas.count < Self.quotasMax || !quotas[change.entity].isEmpty else {
            throw OperationError(.limitExceeded, "the limit of \(Self.quotasMax) users, client ids and addresses with quotas is reached")
        }
        return .setQuotas(change.entity, values)
    }
}
