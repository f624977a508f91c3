import ClusterMetadata
package import KafkaClient
import KafkaMessages

/// A topic with tiered storage.
package struct TieredTopic {
    package var name: String
    var origin: ArchiveOrigin?

    /// It is a rehearsal, and uploads nothing.
    package var isReadOnly: Bool { origin?.isReadOnly == true }

    /// Topics whose settings are read with one request.
    private static let topicsPerRequestMax = 1000

    /// Those among the topics whose settings this user may read.
    package static func all(_ client: KafkaClient) async throws -> [TieredTopic] {
        let setting = TopicConfigs.remoteStorageEnable.name
        let origin = TopicConfigs.archiveOrigin.name
        let names = try await client.cluster(topics: nil).topics.map(\.name)
        var found: [TieredTopic] = []
        for first in stride(from: 0, to: names.count, by: topicsPerRequestMax) {
            var request = DescribeConfigsRequest()
            request.resources = names[first...].prefix(topicsPerRequestMax).map { name in
                .with {
                    $0.resourceType = 2
                    $0.resourceName = name
                    $0.configurationKeys = [setting, origin]
                }
            }
            for result in try await client.send(request, to: .any).results {
                guard result.configs.contains(where: { $0.name == setting && $0.value == "true" }) else { continue }
                let text: String? = result.configs.first { $0.name == origin }?.value
                found.append(TieredTopic(name: result.resourceName, origin: ArchiveOrigin(text ?? "")))
            }
        }
        return found
    }
}
