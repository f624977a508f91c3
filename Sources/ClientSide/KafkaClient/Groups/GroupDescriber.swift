import KafkaMessages
import KafkaProtocol

/// Describes the groups of one coordinator. Each type of group has its own request, and a name does not reveal the type.
struct GroupDescriber {
    let client: KafkaClient
    let coordinator: Int32
    /// Whether to request the causes of rebalances too.
    let explaining: Bool

    /// One description for each of `names`, in any order.
    func describe(_ names: [String]) async throws(KafkaClientError) -> [GroupDescription] {
        guard let first = names.first else { return [] }
        var found = try await describeClassic(names)
        // When asked to explain, Martlet describes consumer groups and streams groups in the classic form too.
        let undecided = names.filter { name in found[Name(name)].map { explaining && $0.protocolType == "consumer" } ?? true }
        if !undecided.isEmpty, try await client.version(of: ConsumerGroupDescribeRequest.self, at: .coordinator(first)) != nil {
            for var group in try await describeConsumer(undecided) {
                group.rebalances = found[Name(group.id)]?.rebalances
                found[Name(group.id)] = group
            }
            // A group that became classic between the two requests is in neither response.
            found.merge(try await describeClassic(undecided.filter { found[Name($0)] == nil })) { earlier, _ in earlier }
        }
        for group in try await describeShare(names.filter { found[Name($0)] == nil }) { found[Name(group.id)] = group }
        let remaining = names.filter { name in found[Name(name)].map { explaining && $0.protocolType == "streams" } ?? true }
        for var group in try await describeStreams(remaining) {
            group.rebalances = found[Name(group.id)]?.rebalances
            found[Name(group.id)] = group
        }
        return names.map { found[Name($0)] ?? GroupDescription(missing: $0, coordinator: coordinator) }
    }

    private func describeClassic(_ names: [String]) async throws(KafkaClientError) -> [Name: GroupDescription] {
        guard let first = names.first else { return [:] }
        let request = DescribeGroupsRequest.with {
            $0.groups = names
            $0.explainRebalances = explaining
        }
        var found: [Name: GroupDescription] = [:]
        for group in try await client.send(request, to: .coordinator(first)).groups {
            // v6 returns GROUP_ID_NOT_FOUND, and older versions the state Dead.
            if group.errorCode == .groupIdNotFound || (group.errorCode.isNone && group.groupState == "Dead") { continue }
            try KafkaClient.check(group.errorCode, "group \(group.groupId)", group.errorMessage)
            found[Name(group.groupId)] = GroupDescription(group, coordinator: coordinator)
        }
        return found
    }

    private func describeShare(_ names: [String]) async throws(KafkaClientError) -> [GroupDescription] {
        guard let first = names.first, try await client.version(of: ShareGroupDescribeRequest.self, at: .coordinator(first)) != nil else {
            return []
        }
        var found: [GroupDescription] = []
        for group in try await client.send(ShareGroupDescribeRequest.with { $0.groupIds = names }, to: .coordinator(first)).groups {
            if group.errorCode == .groupIdNotFound || group.errorCode == .unsupportedVersion { continue }
            try KafkaClient.check(group.errorCode, "group \(group.groupId)", group.errorMessage)
            found.append(GroupDescription(group, coordinator: coordinator))
        }
        return found
    }

    private func describeStreams(_ names: [String]) async throws(KafkaClientError) -> [GroupDescription] {
        guard let first = names.first, try await client.version(of: StreamsGroupDescribeRequest.self, at: .coordinator(first)) != nil else {
            return []
        }
        var found: [StreamsGroupDescribeResponse.Group] = []
        for group in try await client.send(StreamsGroupDescribeRequest.with { $0.groups = names }, to: .coordinator(first)).groups {
            if group.errorCode == .groupIdNotFound || group.errorCode == .unsupportedVersion { continue }
            try KafkaClient.check(group.errorCode, "group \(group.groupId)", group.errorMessage)
            found.append(group)
        }
        guard !found.isEmpty else { return [] }
        // The response names tasks. Which partitions they consume depends on the sizes of the topics.
        var counts: [String: Int] = [:]
        for topic in try await client.cluster(topics: Set(found.flatMap(\.topics)).sorted()).topics where !topic.partitions.isEmpty {
            counts[topic.name] = topic.partitions.count
        }
        return found.map { GroupDescription($0, partitionCounts: counts, coordinator: coordinator) }
    }

    private func describeConsumer(_ names: [String]) async throws(KafkaClientError) -> [GroupDescription] {
        let request = ConsumerGroupDescribeRequest.with { $0.groupIds = names }
        var found: [GroupDescription] = []
        for group in try await client.send(request, to: .coordinator(names[0])).groups {
            // A server on which the protocol is disabled may still offer the request.
            if group.errorCode == .groupIdNotFound || group.errorCode == .unsupportedVersion { continue }
            try KafkaClient.check(group.errorCode, "group \(group.groupId)", group.errorMessage)
            found.append(GroupDescription(group, coordinator: coordinator))
        }
        return found
    }
}
