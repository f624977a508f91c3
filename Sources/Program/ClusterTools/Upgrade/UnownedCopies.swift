import ClusterMetadata
import DisplayText
import KafkaClient
import KafkaMessages
import KafkaProtocol

/// Finds the dead letters and publications without an owner. Under ACLs, they have only the permissions of `User:ANONYMOUS`.
struct UnownedCopies {
    private static let topicType: Int8 = 2
    private static let groupType: Int8 = 32
    private static let batchSize = 200

    let client: KafkaClient
    /// Gets what could not be checked.
    let note: (String) -> Void

    /// One line for each, with its remedy.
    func find() async throws(KafkaClientError) -> [String] {
        let request = ListConfigResourcesRequest.with { $0.resourceTypes = [Self.topicType, Self.groupType] }
        let listed = try await client.send(request, to: .controller)
        guard listed.errorCode.isNone else {
            note("the owners of dead letters and publications could not be checked: \(listed.errorCode)")
            return []
        }
        var lines: [String] = []
        var denied = 0
        for start in stride(from: 0, to: listed.configResources.count, by: Self.batchSize) {
            var request = DescribeConfigsRequest()
            request.resources = listed.configResources[start...].prefix(Self.batchSize).map { resource in
                .with {
                    $0.resourceType = resource.resourceType
                    $0.resourceName = resource.resourceName
                    $0.configurationKeys = nil
                }
            }
            let results = try await client.send(request, to: .controller).results
            denied += results.count { !$0.errorCode.isNone }
            lines += results.compactMap(Self.line)
        }
        if denied > 0 { note("\(denied) topics and groups could not be checked for an owner: that needs DescribeConfigs on them") }
        return lines
    }

    private static func line(for result: DescribeConfigsResponse.DescribeConfigsResult) -> String? {
        func value(_ key: String) -> String? { result.configs.first { $0.name == key && $0.value != "" }?.value }
        let name = ShownName(result.resourceName)
        if let target = value(TopicConfigs.seaweedmqTopic.name), value(TopicConfigs.seaweedmqOwner.name) == nil {
            let remedy = name.command("martlet topics alter", options: "--config seaweedmq.topic=\(target.shellWord)")
            return "the publication of topic \(name): run `\(remedy)`"
        }
        guard let target = value(ShareDeliveryConfigs.deadLetterTopic.name), value(ShareDeliveryConfigs.deadLetterOwner.name) == nil
        else { return nil }
        let remedy = name.command("martlet groups configure", options: "--dead-letter-topic \(target.shellWord)")
        return "the dead letters of group \(name): run `\(remedy)`"
    }
}
