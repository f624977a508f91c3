import ClusterTools
import KafkaClient
import PeerCalls

/// All mirror links, or the one that the query names. It has the partitions of at most one topic.
struct MirrorsPage: Encodable {
    var links: [LinkStatus]

    init(_ query: ConsoleQuery, _ client: KafkaClient) async throws {
        let topic = query["topic"]
        links = try await MirrorAdminClient(client).status(of: query["name"], withPartitions: topic != nil).map { link in
            var link = link
            for index in link.topics.indices where link.topics[index].name != topic { link.topics[index].partitions = [] }
            return link
        }
    }
}
