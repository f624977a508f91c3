import DisplayText
package import KafkaClient

/// A partition in which an open transaction blocks `read_committed` consumers.
package struct HeldBack: Encodable, Equatable {
    var topic: String
    var partition: Int32
    /// The last stable offset. These consumers cannot read past it.
    var offset: Int64
    var producer: Int64
    /// Nil if no coordinator knows the transaction.
    var transaction: String?
    var openForMs: Int64?

    package var text: String {
        let place = "\(topic)-\(partition)"
        let name =
            transaction.map { "transaction \(ShownName($0)) (producer \(producer))" }
            ?? "a transaction of producer \(producer) that no coordinator knows"
        let age = openForMs.map { ", open for \(RebalanceSummary.span($0))" } ?? ""
        let command =
            transaction.map { ShownName($0).command("martlet transactions abort") }
            ?? "martlet transactions abort --topic\(topic.hasPrefix("-") ? "=" : " ")\(topic) --partition \(partition)"
        return "\(place): read_committed consumers wait at offset \(offset) for \(name)\(age); to abort it: \(command)"
    }
}

extension KafkaClient {
    /// Transactions are normally brief. Only those that are open for longer than this are reported.
    private static var youngMs: Int64 { 10_000 }

    /// - Parameter ends: the end offset of each partition for `read_uncommitted` consumers.
    package func heldBack(in ends: [TopicPartition: Int64]) async throws(KafkaClientError) -> [HeldBack] {
        let committed = try await offsets(of: .latest, in: ends.keys.sorted(), committedOnly: true)
        let behind = committed.filter { $0.value < ends[$0.key] ?? 0 }.keys.sorted()
        guard !behind.isEmpty else { return [] }
        let oldest = try await oldestTransactions(in: behind)
        guard !oldest.isEmpty else { return [] }
        let known = Dictionary(
            try await openTransactions(of: Set(oldest.values.map(\.producerID)).sorted()).map { ($0.summary.producerID, $0) },
            uniquingKeysWith: { $1 })
        return behind.compactMap { place in
            guard let transaction = oldest[place] else { return nil }
            let owner = known[transaction.producerID]
            if let age = owner?.openForMs, age < Self.youngMs { return nil }
            return HeldBack(
                topic: place.topic, partition: place.partition, offset: transaction.offset, producer: transaction.producerID,
                transaction: owner?.summary.id, openForMs: owner?.openForMs)
        }
    }
}
