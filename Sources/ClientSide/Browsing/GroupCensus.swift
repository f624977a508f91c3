package import KafkaClient
import KafkaMessages
import KafkaProtocol

/// Lists groups with their lag, using a few large requests. If a node does not respond, only its own groups are missing.
package struct GroupCensus: Sendable {
    package struct Group: Sendable, Encodable {
        package var name: String
        package var state: String
        /// `classic`, `consumer`, `share` or `streams`; empty if the node is too old to report it.
        package var type: String
        package var coordinator: Int32
        /// The topics that the group has committed offsets of, or that are assigned to it; nil if its offsets could not be fetched.
        package var topics: [String]?
        /// The number of retained records that the group has not consumed; nil if it has no partitions, or an end offset is unknown.
        package var lag: Int64?
        /// True if ``lag`` includes partitions without a committed offset (``Backlog/isEstimate``); otherwise nil.
        package var lagIsEstimate: Bool?
        /// The age of the oldest unread record, in milliseconds; nil if unknown or not measured.
        package var ageMs: Int64?
        /// True if the age of some partitions is unknown, so that ``ageMs`` is a lower bound; otherwise nil.
        package var ageIsPartial: Bool?
        /// Nil if the members were not counted.
        package var members: Int?
        /// The lag in each of ``topics``, where it is known.
        fileprivate var topicLags: [String: Int64] = [:]

        private enum CodingKeys: CodingKey { case name, state, type, coordinator, topics, lag, lagIsEstimate, ageMs, ageIsPartial, members }

        fileprivate init(name: String, state: String, type: String, coordinator: Int32) {
            self.name = name
            self.state = state
            self.type = type
            self.coordinator = coordinator
        }
    }

    /// Groups per OffsetFetch request. The limit keeps one request from occupying a core of the node for long.
    private static let batch = 500
    /// Groups that are described together.
    private static let describedBatch = 100

    package private(set) var groups: [Group] = []
    /// How many groups are in each state.
    package private(set) var states: [String: Int] = [:]
    /// The total number of partitions of all groups: those with a committed offset, and the other assigned ones.
    package private(set) var offsetCount = 0
    /// Messages that explain why data is missing.
    package private(set) var problems: Set<String> = []
    /// Nil if the ages were not measured.
    package private(set) var ages: RecordAges.Measurement?

    /// Lists all groups that the client may see, sorted by name.
    package init(_ client: KafkaClient) async throws(KafkaClientError) {
        let view = try await client.cluster()
        // Groups without a coordinator appear in no listing, and Kafka and older releases return no error for them.
        if view.controller == nil { problems.insert("groups may be missing: a majority of the nodes must be running to coordinate them") }
        for (node, result) in await MergedListing(client).send(ListGroupsRequest(), to: view.brokers.map(\.id)) {
            do throws(KafkaClientError) {
                let response = try result.get()
                groups += response.groups.map { Group(name: $0.groupId, state: $0.groupState, type: $0.groupType, coordinator: node) }
                guard response.errorCode.isNone else { throw .refused(response.errorCode, about: "its group list", detail: nil) }
            } catch {
                problems.insert("groups of node \(node) may be missing: \(error)")
            }
        }
        groups = try await MergedListing(client).merge(groups, of: .group, name: \.name, node: \.coordinator)
        for group in groups { states[group.state, default: 0] += 1 }
        _ = await measureLags(describingAll: false, in: nil, client)
    }

    /// Refreshes some groups of an earlier census, in the same order, and counts their members.
    /// - Parameters:
    ///   - topic: count only the lag in this topic.
    ///   - ages: measures the lag in time as well.
    package init(again earlier: [Group], in topic: String? = nil, ages: RecordAges? = nil, _ client: KafkaClient) async {
        groups = earlier.map { Group(name: $0.name, state: $0.state, type: $0.type, coordinator: $0.coordinator) }
        await measure(in: topic, ages: ages, describingAll: true, client)
    }

    /// Measures the lag of the listed groups, in records and in time.
    package init(of listed: [GroupListing], ages: RecordAges, _ client: KafkaClient) async {
        groups = listed.map { Group(name: $0.id, state: $0.state ?? "", type: $0.type ?? "", coordinator: $0.coordinator) }
        await measure(in: nil, ages: ages, describingAll: false, client)
    }

    /// - Parameters:
    ///   - text: a substring of the name, case-insensitive.
    ///   - topic: only the groups that consume it. Their lag is then the lag in this topic.
    ///   - byLag: sort by descending lag instead of by name.
    package func matching(_ text: String?, state: String?, topic: String?, byLag: Bool) -> [Group] {
        let wanted = text.map { Needle($0) }
        var found = groups.indices.filter { index in
            if let state, groups[index].state != state { return false }
            if let topic, groups[index].topics?.contains(topic) != true { return false }
            return wanted?.isIn(groups[index].name) ?? true
        }
        let lags = groups.map { group in topic.map { group.topicLags[$0] } ?? group.lag }
        if byLag { found.sort { lags[$0] ?? -1 > lags[$1] ?? -1 } }
        return found.map { index in
            var group = groups[index]
            group.lag = lags[index]
            return group
        }
    }

    private typealias Committed = [OffsetFetchResponse.OffsetFetchResponseTopics]

    private mutating func measure(in topic: String?, ages: RecordAges?, describingAll: Bool, _ client: KafkaClient) async {
        let backlogs = await measureLags(describingAll: describingAll, in: topic, client)
        // If the budget runs out, the groups with the most lag should have an age.
        let order = groups.indices.sorted { groups[$0].lag ?? 0 > groups[$1].lag ?? 0 }
        guard let measured = await ages?.measure(order.map { backlogs[$0] }, client) else { return }
        self.ages = measured
        for index in groups.indices where groups[index].type != "share" {
            guard let (age, isPartial) = measured.oldest(of: backlogs[index]) else { continue }
            groups[index].ageMs = age
            groups[index].ageIsPartial = isPartial ? true : nil
        }
    }

    /// - Parameter describingAll: also describe the groups that were listed as empty.
    /// - Returns: the backlogs of each group; none where its lag is unknown.
    private mutating func measureLags(describingAll: Bool, in only: String?, _ client: KafkaClient) async -> [[Backlog]] {
        // Read the committed offsets first, so that the end offsets, which are read later, are never lower.
        let committed = await committed(client)
        // A user with Describe on the cluster can also list groups that it may not describe. Skip those.
        let assigned = await describe(
            groups.indices.filter { committed[$0] != nil && (describingAll || groups[$0].state != "Empty") }, client)
        var offsets: [[String: [(partition: Int32, committed: Int64?)]]] = Array(repeating: [:], count: groups.count)
        for case (let index, let topics?) in committed.enumerated() where groups[index].type != "share" {
            var open = assigned[index] ?? []
            for topic in topics {
                for partition in topic.partitions where partition.committedOffset >= 0 {
                    offsets[index][topic.name, default: []].append((partition.partitionIndex, partition.committedOffset))
                    if !open.isEmpty { open.remove(TopicPartition(topic.name, partition.partitionIndex)) }
                }
            }
            for place in open.sorted() { offsets[index][place.topic, default: []].append((place.partition, nil)) }
            groups[index].topics = offsets[index].keys.sorted()
            if !describingAll, groups[index].state == "Empty" { groups[index].members = 0 }
        }
        let extents = await extents(of: Set(offsets.lazy.flatMap(\.keys)).filter { only == nil || $0 == only }.sorted(), client)
        var all: [[Backlog]] = Array(repeating: [], count: groups.count)
        for index in groups.indices {
            var backlogs: [Backlog] = []
            var isKnown: Bool = true
            for topic in groups[index].topics ?? [] where only == nil || topic == only {
                let partitions = offsets[index][topic] ?? []
                let known = extents[topic]
                let found = partitions.compactMap { partition, committed in
                    known?[partition].map { Backlog(TopicPartition(topic, partition), committed: committed, start: $0.start, end: $0.end) }
                }
                offsetCount += partitions.count
                backlogs += found
                if found.count == partitions.count {
                    groups[index].topicLags[topic] = found.reduce(0) { $0 + $1.records }
                } else {
                    isKnown = false
                }
            }
            guard isKnown, !backlogs.isEmpty else { continue }
            groups[index].lag = groups[index].topicLags.values.reduce(0, +)
            groups[index].lagIsEstimate = backlogs.contains(where: \.isEstimate) ? true : nil
            all[index] = backlogs
        }
        await measureQueues(groups.indices.filter { groups[$0].type == "share" && committed[$0] != nil }, in: only, client)
        return all
    }

    /// The server reports the lag and the age of a share group.
    private mutating func measureQueues(_ indices: [Int], in only: String?, _ client: KafkaClient) async {
        var unresponsive: Set<Int32> = []
        for index in indices where !unresponsive.contains(groups[index].coordinator) {
            if groups[index].state == "Empty" { groups[index].members = 0 }
            do throws(KafkaClientError) {
                let all = try await ShareGroupAdmin(client, group: groups[index].name).partitions()
                let counted = all.filter { only == nil || $0.topic == only }
                offsetCount += counted.count
                groups[index].topics = Set(all.map(\.topic)).sorted()
                if let outage = counted.outage { throw .invalid(outage) }
                groups[index].topicLags = Dictionary(grouping: counted, by: \.topic).compactMapValues(\.lag)
                groups[index].lag = counted.lag
                groups[index].ageMs = counted.ageMs
            } catch {
                problems.insert("the lag of some share groups is unknown: \(error)")
                if error.isRetriable { unresponsive.insert(groups[index].coordinator) }
            }
        }
    }

    /// Updates the state and the member count of some groups.
    /// - Returns: their assigned partitions, by index.
    private mutating func describe(_ indices: [Int], _ client: KafkaClient) async -> [Int: Set<TopicPartition>] {
        var assigned: [Int: Set<TopicPartition>] = [:]
        for (_, indices) in Dictionary(grouping: indices, by: { groups[$0].coordinator }).sorted(by: { $0.key < $1.key }) {
            var batches = stride(from: 0, to: indices.count, by: Self.describedBatch).map { indices[$0...].prefix(Self.describedBatch) }
            while let batch = batches.popLast() {
                do throws(KafkaClientError) {
                    for (index, described) in zip(batch, try await client.describeGroups(batch.map { groups[$0].name })) {
                        groups[index].state = described.state
                        groups[index].type = described.type
                        groups[index].members = described.members.count
                        assigned[index] = described.assignedPartitions
                    }
                } catch {
                    // One group with a topic that the user may not describe fails the whole batch.
                    if error.code == .topicAuthorizationFailed, batch.count > 1 {
                        batches += [batch.prefix(batch.count / 2), batch.dropFirst(batch.count / 2)]
                        continue
                    }
                    problems.insert("members, and their partitions without a commit, are not counted: \(error)")
                    if error.isRetriable { break }
                }
            }
        }
        return assigned
    }

    /// The committed offsets of each group; nil where they could not be fetched.
    private mutating func committed(_ client: KafkaClient) async -> [Committed?] {
        var committed = [Committed?](repeating: nil, count: groups.count)
        for (node, indices) in Dictionary(grouping: groups.indices, by: { groups[$0].coordinator }).sorted(by: { $0.key < $1.key }) {
            do throws(KafkaClientError) {
                for first in stride(from: 0, to: indices.count, by: Self.batch) {
                    let asked = indices[first...].prefix(Self.batch)
                    var request = OffsetFetchRequest()
                    request.groups = asked.map { index in
                        .with {
                            $0.groupId = groups[index].name
                            $0.topics = nil
                        }
                    }
                    // Later versions identify topics by id instead of by name.
                    let responses = try await client.send(request, to: .node(node), newest: 9).groups
                    guard responses.count == asked.count else {
                        throw .invalid("it is too old to return those of several groups (KIP-709)")
                    }
                    for (index, response) in zip(asked, responses) {
                        if response.errorCode.isNone {
                            committed[index] = response.topics
                        } else if response.errorCode != .groupAuthorizationFailed {
                            problems.insert("node \(node) did not return the offsets of some groups: \(response.errorCode.message)")
                        }
                    }
                }
            } catch {
                problems.insert("node \(node) did not return committed offsets: \(error)")
            }
        }
        return committed
    }

    private mutating func extents(of topics: [String], _ client: KafkaClient) async -> [String: [Int32: PartitionContents]] {
        do throws(KafkaClientError) {
            let contents = await TopicContents(of: try await client.cluster(topics: topics).topics, client)
            problems.formUnion(contents.problems)
            return contents.partitions
        } catch {
            problems.insert("the end offsets of partitions are unavailable: \(error)")
            return [:]
        }
    }
}
