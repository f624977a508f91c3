package import KafkaClient
import KafkaMessages
import KafkaProtocol

/// Lists groups with their lag, using a few large requests. If a node does not respond, only its own groups are missing.
package struct GroupCensus: Sendable {
    package struct Group: Sendable, Encodable {
        package var name: String
        package var state: String
        /// `classic` or `consumer`; empty if the node is too old to report it.
        package var type: String
        package var coordinator: Int32
        /// The topics for which the group has committed offsets; nil if its offsets could not be fetched.
        package var topics: [String]?
        /// The number of retained records that the group has not consumed; nil if nothing is committed, or an end offset is unknown.
        package var lag: Int64?
        /// Nil if the members were not counted.
        package var members: Int?
    }

    /// Groups per OffsetFetch request. The limit keeps one request from occupying a core of the node for long.
    private static let batch = 500

    package private(set) var groups: [Group] = []
    /// How many groups are in each state.
    package private(set) var states: [String: Int] = [:]
    /// The total number of committed offsets of all groups.
    package private(set) var offsetCount = 0
    /// Messages that explain why data is missing.
    package private(set) var problems: Set<String> = []

    /// Lists all groups that the client may see, sorted by name.
    package init(_ client: KafkaClient) async throws(KafkaClientError) {
        let view = try await client.cluster()
        // Groups without a coordinator appear in no listing, and no node returns an error for them.
        if view.controller == nil { problems.insert("groups may be missing: a majority of the nodes must be running to coordinate them") }
        for node in view.brokers.map(\.id) {
            do throws(KafkaClientError) {
                let response = try await client.send(ListGroupsRequest(), to: .node(node))
                guard response.errorCode.isNone else { throw .refused(response.errorCode, about: "its group list", detail: nil) }
                groups += response.groups.map { Group(name: $0.groupId, state: $0.groupState, type: $0.groupType, coordinator: node) }
            } catch {
                problems.insert("groups of node \(node) may be missing: \(error)")
            }
        }
        groups.sort { $0.name < $1.name }
        for group in groups { states[group.state, default: 0] += 1 }
        await measureLags(client)
    }

    /// Refreshes some groups of an earlier census, in the same order, and counts their members.
    package init(again earlier: [Group], _ client: KafkaClient) async {
        groups = earlier.map { Group(name: $0.name, state: $0.state, type: $0.type, coordinator: $0.coordinator) }
        await measureLags(client)
        // A user with Describe on the cluster can also list groups that it may not describe. Skip those.
        let allowed = groups.indices.filter { groups[$0].topics != nil }
        do throws(KafkaClientError) {
            for (index, described) in zip(allowed, try await client.describeGroups(allowed.map { groups[$0].name })) {
                (groups[index].state, groups[index].type) = (described.state, described.type)
                groups[index].members = described.members.count
            }
        } catch {
            problems.insert("members are not counted: \(error)")
        }
    }

    /// - Parameters:
    ///   - text: a substring of the name, case-insensitive.
    ///   - byLag: sort by descending lag instead of by name.
    package func matching(_ text: String?, state: String?, topic: String?, byLag: Bool) -> [Group] {
        let wanted = text.map { Needle($0) }
        var found = groups.indices.filter { index in
            if let state, groups[index].state != state { return false }
            if let topic, groups[index].topics?.contains(topic) != true { return false }
            return wanted?.isIn(groups[index].name) ?? true
        }
        if byLag {
            let lags = groups.map { $0.lag ?? -1 }
            found.sort { lags[$0] > lags[$1] }
        }
        return found.map { groups[$0] }
    }

    private typealias Committed = [OffsetFetchResponse.OffsetFetchResponseTopics]

    private mutating func measureLags(_ client: KafkaClient) async {
        // Read the committed offsets first, so that the end offsets, which are read later, are never lower.
        let committed = await committed(client)
        let extents = await extents(of: Set(committed.lazy.flatMap { $0 ?? [] }.map(\.name)).sorted(), client)
        for case (let index, let topics?) in committed.enumerated() {
            groups[index].topics = topics.map(\.name)
            var lag: Int64? = topics.isEmpty ? nil : 0
            for topic in topics {
                offsetCount += topic.partitions.count
                let known = extents[topic.name]
                for partition in topic.partitions where partition.committedOffset >= 0 {
                    lag = known?[partition.partitionIndex].flatMap { extent in
                        lag.map { $0 + max(0, extent.end - max(partition.committedOffset, extent.start)) }
                    }
                }
            }
            groups[index].lag = lag
        }
    }

    /// The committed offsets of each group; nil where they could not be fetched.
    private mutating func committed(_ client: KafkaClient) async -> [Committed?] {
        var committed = [Committed?](repeating: nil, count: groups.count)
        for (node, indices) in Dictionary(grouping: groups.indices, by: { groups[$0].coordinator }).sorted(by: { $0.key < $1.key }) {
            do throws(KafkaClientError) {
                for first in stride(from: 0, to: indices.count, by: Self.batch) {
                    let asked = indices[first...].prefix(Self.batch)
                    var request = OffsetFetchRequest()
                    request.groups = asked.map { index in .with { ($0.groupId, $0.topics) = (groups[index].name, nil) } }
                    // Later versions identify topics by id instead of by name.
                    for (index, answer) in zip(asked, try await client.send(request, to: .node(node), newest: 9).groups) {
                        if answer.errorCode.isNone {
                            committed[index] = answer.topics
                        } else if answer.errorCode != .groupAuthorizationFailed {
                            problems.insert("node \(node) did not return the offsets of some groups: \(answer.errorCode.message)")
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
