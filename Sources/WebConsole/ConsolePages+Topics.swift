import Browsing
import KafkaClient
import KafkaMessages
import KafkaProtocol

// Topics, their partitions and their records.

extension ConsolePages {
    struct TopicRow: Encodable {
        var name: String
        var partitions: Int
        var replicas: Int
        /// The number of partitions that have no leader or are under-replicated.
        var lacking: Int
        /// Totals over all partitions; nil if any partition's value is unknown. Rates are computed from the growth of `end`.
        var records: Int64?
        var end: Int64?
        var bytes: Int64?

        init(_ topic: ClusterView.Topic, _ contents: TopicContents) {
            (name, partitions, replicas) = (topic.name, topic.partitions.count, topic.partitions.first?.replicas.count ?? 0)
            lacking = topic.partitions.count { $0.leader < 0 || $0.inSync.count < $0.replicas.count }
            guard let held = contents.partitions[name]?.values, held.count == partitions else { return }
            records = held.reduce(Int64(0)) { $0 + $1.end - $1.start }
            end = held.reduce(Int64(0)) { $0 + $1.end }
            let sizes = held.compactMap(\.bytes)
            if sizes.count == partitions { bytes = sizes.reduce(0, +) }
        }
    }

    struct TopicsPage: Encodable {
        var topics: [TopicRow]
        var paging: Paging
        var notes: [String]
    }

    func topics() async throws -> TopicsPage {
        let needle = Needle(query["search"] ?? "")
        let bySize = try query.choice("sort", of: "name", "size") == "size"
        let all = try await client.cluster(topics: nil).topics.filter { needle.isIn($0.name) }
        let paging = try Paging(query, total: all.count)
        let measured = bySize ? all : paging.rows(of: all)
        let contents = await TopicContents(of: measured, client)
        let rows = measured.map { TopicRow($0, contents) }
        let shown = bySize ? paging.rows(of: rows.sorted { $0.bytes ?? -1 > $1.bytes ?? -1 }) : rows
        return TopicsPage(topics: shown, paging: paging, notes: contents.problems)
    }

    struct TopicPage: Encodable {
        struct Partition: Encodable {
            var partition: Int32
            var leader: Int32?
            var replicas: [Int32]
            var missing: [Int32]
            var start: Int64?
            var end: Int64?
            var bytes: Int64?
        }

        var topic: TopicRow
        var may: [String]
        var notes: [String]
        /// Each of the following fields is set only if its tab is open.
        var partitions: [Partition]?
        var paging: Paging?
        var settings: [SettingRow]?
        var groups: GroupsPage?
        /// The newest records, for a user who is tailing the topic.
        var records: RecordSearch.Page?
    }

    func topic() async throws -> TopicPage {
        let topic = try await client.topic(query.text("name"))
        let contents = await TopicContents(of: [topic], client)
        let may = try await allowed {
            var request = MetadataRequest()
            request.topics = [.with { $0.name = topic.name }]
            (request.allowAutoTopicCreation, request.includeTopicAuthorizedOperations) = (false, true)
            return try await client.send(request, to: .any).topics.first?.topicAuthorizedOperations
        }
        var page = TopicPage(topic: TopicRow(topic, contents), may: may, notes: contents.problems)
        switch try query.choice("tab", of: "records", "partitions", "groups", "settings") {
        case "partitions":
            let paging = try Paging(query, total: topic.partitions.count)
            page.paging = paging
            page.partitions = paging.rows(of: topic.partitions).map { partition in
                let held = contents.partitions[topic.name]?[partition.index]
                return TopicPage.Partition(
                    partition: partition.index, leader: partition.leader >= 0 ? partition.leader : nil, replicas: partition.replicas,
                    missing: partition.replicas.filter { !partition.inSync.contains($0) }, start: held?.start, end: held?.end,
                    bytes: held?.bytes)
            }
        case "groups":
            let readers = try await groups(reading: topic.name)
            page.groups = readers
            page.notes += readers.notes
        case "settings":
            page.settings = await part("settings are not shown", &page.notes) {
                try await client.topicConfigs(topic.name).map(SettingRow.init)
            }
        default: if query["from"] == "live" { page.records = await part("records are not shown", &page.notes) { try await records() } }
        }
        return page
    }

    func records() async throws -> RecordSearch.Page { try await RecordPages(client: client, guest: guest, query: query).page() }
}
