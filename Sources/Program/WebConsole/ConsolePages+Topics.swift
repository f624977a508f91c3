import Browsing
import ClusterTools
import KafkaClient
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
        /// Set only in a list that is sorted by it. Otherwise the browser computes it.
        var rate: Throughput.Rate?
        /// The following fields are set only in the list of topics. Nil if the user may not read the topic's settings.
        var policy: String?
        /// The first few of the groups that consume the topic, and how many there are.
        var groups: [String]?
        var groupCount: Int?

        init(_ topic: ClusterView.Topic, _ contents: TopicContents?, _ factors: ReplicationFactors) {
            name = topic.name
            partitions = topic.partitions.count
            replicas = factors[topic]
            lacking = topic.partitions.count { $0.leader < 0 || $0.inSync.count < $0.replicas.count }
            guard let held = contents?.partitions[name]?.values, held.count == partitions else { return }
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
        let all = try await client.cluster(topics: nil).topics.filter { needle.isIn($0.name) }
        let factors = try await ReplicationFactors.of(all, client)
        let column = query.sortColumn(standard: "name")
        var notes: [String] = []
        // The column that decides the order is read for all topics, and the others only for those that are shown.
        let census = await part("consuming groups are not shown", &notes) { try await guest.viewer.groups(client).census }
        let readers = census.map(TopicReaders.init)
        let rates = column == "rate" ? try await guest.viewer.throughput(client).topics : [:]
        let allPolicies = column == "policy" ? try await CleanupPolicies.of(all.map(\.name), client) : nil
        let allContents = ["size", "records"].contains(column) ? await TopicContents(of: all, client) : nil
        let shown = try SortedPage(
            all, query, standard: "name",
            columns: [
                "name": { .text($0.name) }, "size": { .number(TopicRow($0, allContents, factors).bytes) },
                "records": { .number(TopicRow($0, allContents, factors).records) }, "rate": { .rate(rates[$0.name]) },
                "partitions": { .count($0.partitions.count) }, "replicas": { .count(factors[$0]) },
                "policy": { .text(allPolicies?[$0.name]) }, "groups": { .count(readers?[$0.name].count) },
                "health": { .count(TopicRow($0, nil, factors).lacking) },
            ])
        let contents = if let allContents { allContents } else { await TopicContents(of: shown.rows, client) }
        let policies = await part("cleanup policies are not shown", &notes) {
            if let allPolicies { allPolicies } else { try await CleanupPolicies.of(shown.rows.map(\.name), client) }
        }
        let rows = shown.rows.map { topic in
            var row = TopicRow(topic, contents, factors)
            row.rate = rates[topic.name]
            row.policy = policies?[topic.name]
            row.groups = readers.map { Array($0[topic.name].prefix(2)) }
            row.groupCount = readers?[topic.name].count
            return row
        }
        notes += Set(contents.problems).union(census?.problems ?? []).sorted()
        return TopicsPage(topics: rows, paging: shown.paging, notes: notes)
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
            /// Set only if the partitions are sorted by it.
            var rate: Throughput.Rate?
        }

        var topic: TopicRow
        var may: [String]
        var notes: [String]
        /// Each of the following fields is set only if its tab is open.
        var partitions: [Partition]?
        var paging: Paging?
        var settings: [SettingRow]?
        var groups: GroupsPage?
        var schemas: SchemaPages.ListPage?
        /// The newest records, for a user who is tailing the topic.
        var records: RecordSearch.Page?
    }

    func topic() async throws -> TopicPage {
        let topic = try await client.topic(query.text("name"))
        let factors = try await ReplicationFactors.of([topic], client)
        let contents = await TopicContents(of: [topic], client)
        let may = try await allowed { try await TopicPermissions(of: topic.name, client).bits }
        var page = TopicPage(topic: TopicRow(topic, contents, factors), may: may, notes: contents.problems)
        switch try query.choice("tab", of: "records", "partitions", "groups", "schemas", "settings") {
        case "partitions":
            let shown = try await partitions(of: topic, contents)
            page.partitions = shown.rows
            page.paging = shown.paging
        case "groups":
            let readers = try await groups(reading: topic.name)
            page.groups = readers
            page.notes += readers.notes.filter { !contents.problems.contains($0) }
        case "schemas": page.schemas = try await SchemaPages(self).list(of: topic.name)
        case "settings":
            page.settings = await part("settings are not shown", &page.notes) {
                try await client.topicConfigs(topic.name).map(SettingRow.init(ofTopic:))
            }
        default: if query["from"] == "live" { page.records = await part("records are not shown", &page.notes) { try await records() } }
        }
        return page
    }

    private func partitions(of topic: ClusterView.Topic, _ contents: TopicContents) async throws -> SortedPage<TopicPage.Partition> {
        let isByRate = query.sortColumn(standard: "partition") == "rate"
        let rates = isByRate ? try await guest.viewer.throughput(client).partitions[topic.name] : nil
        let all = topic.partitions.map { partition in
            let held = contents.partitions[topic.name]?[partition.index]
            return TopicPage.Partition(
                partition: partition.index, leader: partition.leader >= 0 ? partition.leader : nil, replicas: partition.replicas,
                missing: partition.replicas.filter { !partition.inSync.contains($0) }, start: held?.start, end: held?.end,
                bytes: held?.bytes, rate: rates?[partition.index])
        }
        return try SortedPage(
            all, query, standard: "partition",
            columns: [
                "partition": { .count($0.partition) }, "leader": { .count($0.leader) }, "replicas": { .count($0.missing.count) },
                "start": { .number($0.start) }, "end": { .number($0.end) }, "size": { .number($0.bytes) }, "rate": { .rate($0.rate) },
            ])
    }

    func records() async throws -> RecordSearch.Page { try await RecordPages(client: client, guest: guest, query: query).page() }
}
