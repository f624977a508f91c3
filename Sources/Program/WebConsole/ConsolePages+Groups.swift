import Browsing
import ClusterTools
import KafkaClient
import KafkaMessages
import KafkaProtocol

// Consumer groups: all of them, one of them, and what a reset of its offsets would do.

extension ConsolePages {
    struct GroupsPage: Encodable {
        /// The current state of the groups on this page.
        var groups: [GroupCensus.Group]
        var paging: Paging
        var states: [String: Int]
        /// The age of the cached list that determines which groups are shown, and in which order.
        var ageMs: Int
        var notes: [String]
        /// If set, each group's lag is its lag in this topic.
        var topic: String?
    }

    func groups(reading topic: String? = nil) async throws -> GroupsPage {
        let (census, age) = try await guest.viewer.groups(client)
        let found = census.matching(query["search"], state: query["state"], topic: topic, byLag: false)
        let sorted = try SortedPage(
            found, query, standard: "-lag",
            columns: [
                "lag": { .number($0.lag) }, "name": { .text($0.name) }, "state": { .text($0.state) }, "type": { .text($0.type) },
                "members": { .count($0.members) }, "topics": { .text($0.topics?.first) },
            ])
        let shown = await liveGroups(sorted.rows, in: topic)
        return GroupsPage(
            groups: shown.groups, paging: sorted.paging, states: census.states, ageMs: Int(age / .milliseconds(1)),
            notes: census.problems.union(shown.problems).sorted() + (shown.ages?.problem.map { [$0] } ?? []), topic: topic)
    }

    /// The present state of some groups of the cached census, with their lag in records and in time.
    /// - Parameter topic: count only the lag in this topic.
    func liveGroups(_ groups: [GroupCensus.Group], in topic: String? = nil) async -> GroupCensus {
        let live = await GroupCensus(again: groups, in: topic, ages: await guest.viewer.recordAges, client)
        if !live.problems.isEmpty { await guest.viewer.doubtGroups() }
        return live
    }

    struct GroupPage: Encodable {
        struct Member: Encodable {
            var id: String
            var instance: String?
            var client: String
            var host: String
            /// The member's own protocol, in a group of the consumer protocol.
            var type: String?
            var isAway: Bool
            var streams: StreamsMemberSummary?
        }

        var state: String
        var type: String
        var protocolType: String
        var assignor: String
        var generation: Int32?
        var coordinator: Int32
        var members: [Member]
        var partitions: [PartitionLag]
        // See ``GroupLag``.
        var lag: Int64?
        var lagIsEstimate: Bool?
        var ageMs: Int64?
        var ageIsPartial: Bool?
        var heldBack: [HeldBack]
        /// The newest first.
        var rebalances: [RebalanceSummary]
        var advice: [String]
        /// Nil unless this is a streams group.
        var subtopologies: [GroupDescription.Topology.Subtopology]?
        var may: [String]
        var notes: [String]
    }

    func group() async throws -> any Encodable {
        let group = try await client.existingGroup(query.text("name"))
        if group.isShare { return try await QueuePage(group, self) }
        var notes = UnmatchedSubscription.all(of: group).prefix(10).map(\.text)
        if let reason = group.notReadyReason { notes.append("the group is not ready: \(reason)") }
        let lags = await part("lag is not known", &notes) { try await GroupLag(of: group, ages: await guest.viewer.recordAges, client) }
        if let outage = lags?.outage { notes.append("the lag is incomplete: \(outage)") }
        if let problem = lags?.ages.problem { notes.append(problem) }
        var rows = lags?.partitions ?? PartitionLag.rows(of: group, committed: [:], starts: [:], ends: [:])
        // Keep the response small: the members are listed separately, and commit metadata may be long.
        for index in rows.indices {
            rows[index].client = nil
            rows[index].host = nil
            rows[index].metadata = nil
        }
        let ends = rows.compactMap { row in row.logEnd.map { (TopicPartition(row.topic, row.partition), $0) } }
        let held = await part("blocking transactions cannot be shown", &notes) {
            try await client.heldBack(in: Dictionary(ends, uniquingKeysWith: { $1 }))
        }
        let may = try await allowed {
            if group.type == "consumer" {
                let request = ConsumerGroupDescribeRequest.with {
                    $0.groupIds = [group.id]
                    $0.includeAuthorizedOperations = true
                }
                return try await client.send(request, to: .coordinator(group.id)).groups.first?.authorizedOperations
            }
            if group.isStreams {
                let request = StreamsGroupDescribeRequest.with {
                    $0.groups = [group.id]
                    $0.includeAuthorizedOperations = true
                }
                return try await client.send(request, to: .coordinator(group.id)).groups.first?.authorizedOperations
            }
            let request = DescribeGroupsRequest.with {
                $0.groups = [group.id]
                $0.includeAuthorizedOperations = true
            }
            return try await client.send(request, to: .coordinator(group.id)).groups.first?.authorizedOperations
        }
        let stories = RebalanceSummary.stories(of: group) ?? []
        return GroupPage(
            state: group.state, type: group.type, protocolType: group.protocolType, assignor: group.assignor, generation: group.generation,
            coordinator: group.coordinator,
            members: group.members.map {
                GroupPage.Member(
                    id: $0.id, instance: $0.instanceID, client: $0.clientID, host: $0.host, type: $0.type, isAway: $0.isAway,
                    streams: StreamsMemberSummary($0))
            },
            partitions: rows, lag: lags?.lag, lagIsEstimate: lags?.lagIsEstimate, ageMs: lags?.ageMs, ageIsPartial: lags?.ageIsPartial,
            heldBack: held ?? [], rebalances: stories.reversed(),
            advice: RebalanceSummary.advice(for: stories), subtopologies: group.topology?.subtopologies, may: may, notes: notes)
    }

    func resetPreview() async throws -> [PlannedOffset] {
        let target: ResetTarget =
            switch try query.choice("to", of: "earliest", "latest", "offset", "time", "shift") {
            case "earliest": .earliest
            case "latest": .latest
            case "offset": .offset(try query.number("at"))
            case "time": .time(try query.time("at"))
            default: .shift(try query.number("at"))
            }
        let group = try await client.existingGroup(query.text("name"))
        try GroupMessages.requireNoMembers(group, to: "resetting offsets")
        let committed = try await GroupPositions(of: group, client).current()
        var places = committed.keys.sorted()
        if let topic = query["topic"] { places = try await ConsoleQuery.selection(topic).places(client) }
        if places.isEmpty { throw ConsoleProblem(.badRequest, "group \(group.id) has no committed offsets: name a topic") }
        return try await client.planReset(of: places, to: target, committed: committed)
    }
}

extension KafkaClient {
    /// Describes a group, with its history of rebalances.
    func existingGroup(_ name: String) async throws(KafkaClientError) -> GroupDescription {
        guard let group = try await describeGroups([name], explaining: true).first, group.exists else {
            throw .refused(.groupIdNotFound, about: "group \(name)", detail: "there is no such group")
        }
        return group
    }
}
