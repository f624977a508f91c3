import ClusterMetadata
package import KafkaClient
import KafkaMessages
import NodeConfig

/// Looks up a topic whose name a person has typed. Unlike a client library, it does not wait for the topic to be created.
package enum TopicLookup {
    /// How long a node may take to learn of a topic that was just created through another node.
    private static let propagation = Duration.milliseconds(500)

    /// - Parameter creating: whether the server may auto-create the topic.
    /// - Throws: if there is no such topic. The message suggests similar names.
    package static func existing(
        _ name: String, _ client: KafkaClient, creating: Bool = false
    ) async throws(KafkaClientError) -> ClusterView.Topic {
        if let topic = try await find(name, client, creating: creating) { return topic }
        let patience = creating ? await creationTime(client) : propagation
        let deadline = ContinuousClock.now + patience
        while ContinuousClock.now < deadline {
            do { try await Task.sleep(for: client.options.retryBackoff) } catch { throw .invalid("cancelled") }
            if let topic = try await find(name, client, creating: creating) { return topic }
        }
        throw await missing(name, client, creating: creating)
    }

    private static func find(_ name: String, _ client: KafkaClient, creating: Bool) async throws(KafkaClientError) -> ClusterView.Topic? {
        try await client.retrying { () async throws(KafkaClientError) -> ClusterView.Topic? in
            guard let topic = try await client.cluster(topics: [name], creating: creating).topic(name),
                topic.error != .unknownTopicOrPartition
            else { return nil }
            // A topic exists even while its leaders are being elected, but one that is being auto-created has no partitions yet.
            guard topic.error.isNone || (topic.error == .leaderNotAvailable && !(creating && topic.partitions.isEmpty)) else {
                throw .refused(topic.error, about: "topic \(name)", detail: nil)
            }
            return topic
        }
    }

    /// How long to wait for auto-creation. Kafka reports a topic as unknown while it creates it.
    private static func creationTime(_ client: KafkaClient) async -> Duration {
        do throws(KafkaClientError) {
            guard let node = try await client.cluster().brokers.first?.id else { return propagation }
            let setting = try await client.nodeConfigs(node).first { $0.name == BrokerConfigs.autoCreateTopicsEnable.name }
            return setting?.value == "true" ? client.options.retryTimeout : propagation
        } catch {
            // This user may not read the setting.
            return .seconds(3)
        }
    }

    private static func missing(_ name: String, _ client: KafkaClient, creating: Bool) async -> KafkaClientError {
        if name == OffsetsTopic.name { return .invalid("topic \(name) does not exist\(OffsetsTopic.hint(for: name))") }
        let names: [String]
        // The list serves only the suggestion.
        do throws(KafkaClientError) { names = try await client.cluster(topics: nil).topics.map(\.name) } catch { names = [] }
        // A comparison is slow, so names of a very different length are left out.
        let near = Spelling.suggestion(for: name, among: Array(names.filter { abs($0.utf8.count - name.utf8.count) <= 2 }.prefix(2000)))
        let advice = creating ? "; create it with `martlet topics create`" : "; `martlet topics list` shows the existing topics"
        let fact = creating ? "does not exist, and the cluster did not create it automatically" : "does not exist"
        return .invalid("topic \(name) \(fact)\(near.isEmpty ? advice : near)")
    }
}
