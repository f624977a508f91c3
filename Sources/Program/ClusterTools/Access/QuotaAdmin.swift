package import KafkaClient
import NodeConfig
package import Quotas

/// What `martlet quotas` and the console do with client quotas.
package enum QuotaAdmin {
    /// Reads a number, or a size such as `10MiB`.
    /// - Throws: if `name` is not a quota, or `text` is not a value.
    package static func value(_ text: String, of name: String) throws(KafkaClientError) -> Double {
        let known = Quota.allCases.map(\.rawValue)
        guard known.contains(name) else { throw .invalid("\(name) is not a quota: expected one of \(known.joined(separator: ", "))") }
        guard let value = Double(text) ?? ByteSize(text.replacing(#/ +(?=[A-Za-z])/#, with: "")).map({ Double($0.bytes) }) else {
            throw .invalid("\(name)=\(text): expected a number, or a size such as 10MiB")
        }
        return value
    }

    /// Removes the named quotas of an entity, or all of them if none is named.
    /// - Returns: the names of those that existed, sorted.
    package static func remove(_ names: [String], of entity: QuotaEntity, _ client: KafkaClient) async throws(KafkaClientError) -> [String]
    {
        let present = try await client.quotas().first { $0.entity == entity }?.quotas.keys.sorted() ?? []
        let removed = names.isEmpty ? present : present.filter(names.contains)
        if !removed.isEmpty { try await client.setQuotas(of: entity, Dictionary(uniqueKeysWithValues: removed.map { ($0, nil) })) }
        return removed
    }
}
