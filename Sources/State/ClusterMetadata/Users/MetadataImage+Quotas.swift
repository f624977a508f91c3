import Environment
import KafkaProtocol
package import Quotas

/// Changes to the quotas of one entity, by their names in the request. nil removes a quota.
package struct QuotaChange: Sendable {
    package var entity: QuotaEntity
    package var values: [String: Double?]

    package init(_ entity: QuotaEntity, _ values: [String: Double?]) {
        self.entity = entity
        self.values = values
    }
}

extension MetadataImage {
    /// The maximum number of entities with quotas in a cluster.
    package static let quotasMax = 100_000
    /// The maximum bytes of a user name, client id or address.
    private static let nameBytesMax = 4096

    /// Decides changes to quotas. Each entity succeeds or fails independently.
    /// - Returns: an error or nil for each entity.
    package func alterQuotas(_ changes: [QuotaChange], validateOnly: Bool) -> MetadataDecision<[OperationError?]> {
        decide(changes, validateOnly: validateOnly) { (image, change) throws(OperationError) in try image.command(for: change) }
    }

    /// nil: nothing changes.
    private func command(for change: QuotaChange) throws(OperationError) -> MetadataCommand? {
        let allowed = Quota.all(for: change.entity)
        var values: [Quota: Double?] = [:]
        for (name, value) in change.values.sorted(by: { $0.key < $1.key }) {
            guard let quota = Quota(rawValue: name), allowed.contains(quota) else {
                // Removing a quota that cannot exist is not an error.
                if value == nil { continue }
                throw OperationError(.invalidRequest, "Invalid configuration key \(name)")
            }
            if let value, let objection = quota.objection(to: value) { throw OperationError(.invalidRequest, objection) }
            if quotas[change.entity][quota] != value { values[quota] = .some(value) }
        }
        guard !values.isEmpty else { return nil }
        guard change.entity.parts.allSatisfy({ ($0.part.name?.text.utf8.count ?? 0) <= Self.nameBytesMax }) else {
            throw OperationError(.invalidRequest, "a name may have at most \(Self.nameBytesMax) bytes")
        }
        guard quotas.count < Self.quotasMax || !quotas[change.entity].isEmpty else {
            throw OperationError(.limitExceeded, "the limit of \(Self.quotasMax) users, client ids and addresses with quotas is reached")
        }
        return .setQuotas(change.entity, values)
    }
}
