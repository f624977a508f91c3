import KafkaMessages
import KafkaProtocol

extension KafkaClient {
    /// All groups of the cluster, sorted by name.
    ///
    /// - Parameters:
    ///   - states: list only groups in one of these states; empty for all.
    ///   - types: list only groups of one of these types; empty for all.
    public func listGroups(states: [String] = [], types: [String] = []) async throws(KafkaClientError) -> [GroupListing] {
        try await MergedListing(self).groups(states: states, types: types, allowsOutage: false).groups
    }

    /// Describes groups, in the order of `names`. The result includes groups that do not exist (``GroupDescription/exists``).
    ///
    /// - Parameter explaining: also request the causes of their rebalances, which only Martlet reports.
    public func describeGroups(_ names: [String], explaining: Bool = false) async throws(KafkaClientError) -> [GroupDescription] {
        try await retrying { () async throws(KafkaClientError) in
            var found: [Name: GroupDescription] = [:]
            for (coordinator, names) in try await self.byCoordinator(names) {
                let describer = GroupDescriber(client: self, coordinator: coordinator, explaining: explaining)
                for chunk in names.chunks(of: 100) {
                    for group in try await describer.describe(chunk) { found[Name(group.id)] = group }
                }
            }
            return names.map { found[Name($0)] ?? GroupDescription(missing: $0, coordinator: -1) }
        }
    }

    /// Deletes a group and its committed offsets.
    ///
    /// - Throws: ``KafkaClientError/refused(_:about:detail:)`` with `NON_EMPTY_GROUP` if it has members, or `GROUP_ID_NOT_FOUND`.
    public func deleteGroup(_ name: String) async throws(KafkaClientError) {
        try await retrying { () async throws(KafkaClientError) in
            let response = try await self.send(DeleteGroupsRequest.with { $0.groupsNames = [name] }, to: .coordinator(name))
            for result in response.results { try Self.check(result.errorCode, "group \(name)", nil) }
        }
    }

    /// Removes members from a group as an administrator. Each of them has to rejoin.
    ///
    /// - Returns: the number of members removed. Members that had already left are not counted.
    public func removeMembers(
        _ members: [GroupDescription.Member], from group: String, reason: String
    ) async throws(KafkaClientError) -> Int {
        let request = LeaveGroupRequest.with { request in
            request.groupId = group
            request.members = members.map { member in
                .with {
                    $0.memberId = member.id
                    $0.groupInstanceId = member.instanceID
                    $0.reason = reason
                }
            }
        }
        return try await retrying { () async throws(KafkaClientError) in
            guard try await self.version(of: LeaveGroupRequest.self, at: .coordinator(group)) ?? 0 >= 3 else {
                throw .invalid("this server is too old to remove members (KIP-345): stop the consumers of group \(group)")
            }
            let response = try await self.send(request, to: .coordinator(group))
            try Self.check(response.errorCode, "group \(group)", nil)
            var removed = 0
            for member in response.members where member.errorCode != .unknownMemberId {
                try Self.check(member.errorCode, "member \(member.memberId) of group \(group)", nil)
                removed += 1
            }
            return removed
        }
    }

    private func byCoordinator(_ groups: [String]) async throws(KafkaClientError) -> [(Int32, [String])] {
        let coordinators = try await findCoordinators(of: groups)
        return Dictionary(grouping: groups) { coordinators[Name($0)]?.id ?? -1 }.sorted { $0.key < $1.key }
    }
}

extension Array {
    /// Splits the array into consecutive chunks of at most `size` elements.
    func chunks(of size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0..<Swift.min(count, $0 + size)]) }
    }
}

/// A group as its coordinator lists it.
public struct GroupListing: Hashable, Sendable {
    public var id: String
    /// `Stable`, `Empty`, `PreparingRebalance`, ...; nil if the node is too old to report it.
    public var state: String?
    /// `classic`, `consumer` (KIP-848), `share` or `streams`; nil if the node is too old to report it.
    public var type: String?
    /// `consumer`, `connect`, ...; empty for a group that never had members.
    public var protocolType: String
    /// The id of the coordinator node.
    public var coordinator: Int32
}
