import KafkaMessages
import KafkaProtocol
public import Quotas

extension KafkaClient {
    /// All quotas of the cluster, sorted by entity.
    public func quotas() async throws(KafkaClientError) -> [(entity: QuotaEntity, quotas: [String: Double])] {
        let response = try await retrying { () async throws(KafkaClientError) in
            let response = try await self.send(DescribeClientQuotasRequest(), to: .any)
            try Self.check(response.errorCode, "quotas", response.errorMessage)
            return response
        }
        return (response.entries ?? []).map { entry in
            (entry.quotaEntity, Dictionary(entry.values.map { ($0.key, $0.value) }) { _, last in last })
        }.sorted { $0.entity < $1.entity }
    }

    /// - Parameter quotas: the values by quota name; nil removes that quota from the entity.
    public func setQuotas(of entity: QuotaEntity, _ quotas: [String: Double?]) async throws(KafkaClientError) {
        let request = AlterClientQuotasRequest.with { $0.entries = [.init(entity, quotas)] }
        try await retryingAdmin { () async throws(KafkaClientError) in
            for entry in try await self.send(request, to: .controller).entries {
                try Self.check(entry.errorCode, "\(entity)", entry.errorMessage)
            }
        }
    }
}

extension DescribeClientQuotasResponse.EntryData {
    fileprivate var quotaEntity: QuotaEntity {
        var result = QuotaEntity()
        for part in entity {
            if let type = QuotaEntity.PartType(rawValue: part.entityType) { result[type] = .init(part.entityName) }
        }
        return result
    }
}

extension AlterClientQuotasRequest.EntryData {
    fileprivate init(_ entity: QuotaEntity, _ quotas: [String: Double?]) {
        self.init()
        self.entity = entity.parts.map { type, part in
            .with {
                $0.entityType = type.rawValue
                $0.entityName = part.name?.text
            }
        }
        ops = quotas.sorted { $0.key < $1.key }.map { name, value in
            .with {
                $0.key = name
                $0.value = value ?? 0
                $0.remove = value == nil
            }
        }
    }
}
