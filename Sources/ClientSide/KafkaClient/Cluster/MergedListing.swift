import KafkaMessages
package import KafkaProtocol

/// Lists groups or transactional ids, of which each node returns a part.
package struct MergedListing: Sendable {
    private let client: KafkaClient

    package init(_ client: KafkaClient) { self.client = client }

    /// Sends the request to all nodes at once. A coordinator could otherwise move to a node that has already responded.
    package func send<Request: RequestMessage>(
        _ request: Request, to nodes: [Int32]
    ) async -> [(node: Int32, result: Result<Request.Response, KafkaClientError>)] {
        await withTaskGroup(of: (node: Int32, result: Result<Request.Response, KafkaClientError>).self) { [client] tasks in
            for node in nodes {
                tasks.addTask {
                    do throws(KafkaClientError) {
                        return (node, .success(try await client.send(request, to: .node(node))))
                    } catch {
                        return (node, .failure(error))
                    }
                }
            }
            var parts: [(node: Int32, result: Result<Request.Response, KafkaClientError>)] = []
            for await part in tasks { parts.append(part) }
            return parts.sorted { $0.node < $1.node }
        }
    }

    /// The groups, sorted by name.
    /// - Parameter allowsOutage: if a coordinator is unavailable, return the groups of the others with that error, and do not wait for it.
    package func groups(
        states: [String] = [], types: [String] = [], allowsOutage: Bool
    ) async throws(KafkaClientError) -> (groups: [GroupListing], outage: KafkaClientError?) {
        let request = ListGroupsRequest.with {
            $0.statesFilter = states
            $0.typesFilter = types
        }
        return try await client.retrying { @Sendable () async throws(KafkaClientError) in
            var groups: [GroupListing] = []
            var outage: KafkaClientError?
            for (node, result) in await send(request, to: try await client.coordinatingNodes(.group).map(\.id)) {
                let version = try await client.version(of: ListGroupsRequest.self, at: .node(node)) ?? 0
                if version < 4, !states.isEmpty { throw .invalid("this server is too old to filter groups by state (KIP-518)") }
                if version < 5, !types.isEmpty { throw .invalid("this server is too old to filter groups by type (KIP-848)") }
                let response = try result.get()
                if !response.errorCode.isNone {
                    let error = KafkaClientError.refused(response.errorCode, about: "the groups of node \(node)", detail: nil)
                    guard allowsOutage, response.errorCode == .coordinatorNotAvailable else { throw error }
                    outage = error
                }
                groups += response.groups.map { group in
                    GroupListing(
                        id: group.groupId, state: version >= 4 ? group.groupState : nil, type: version >= 5 ? group.groupType : nil,
                        protocolType: group.protocolType, coordinator: node)
                }
            }
            return (groups: try await merge(groups, of: .group, name: \.id, node: \.coordinator), outage: outage)
        }
    }

    /// Sorts the entries by name. Just after a move, two nodes list a name, and the entry of its present coordinator is kept.
    package func merge<Entry: Sendable>(
        _ entries: [Entry], of kind: CoordinatorKind, name: @Sendable (Entry) -> String, node: @Sendable (Entry) -> Int32
    ) async throws(KafkaClientError) -> [Entry] {
        let sorted = entries.sorted { name($0) < name($1) }
        func isSame(_ one: Entry, _ other: Entry) -> Bool { name(one).utf8.elementsEqual(name(other).utf8) }
        let repeated = zip(sorted, sorted.dropFirst()).filter { isSame($0, $1) }.map { name($0.0) }
        guard !repeated.isEmpty else { return sorted }
        var coordinators: [Name: ClusterView.Broker] = [:]
        do throws(KafkaClientError) {
            await client.doubtView()
            coordinators = try await client.findCoordinators(of: repeated, kind)
        } catch {
            // Describe on the cluster allows listing groups, but not finding their coordinators.
            guard error.code == .groupAuthorizationFailed else { throw error }
        }
        var merged: [Entry] = []
        for entry in sorted {
            if let last = merged.last, isSame(last, entry) {
                if node(entry) == coordinators[Name(name(entry))]?.id { merged[merged.count - 1] = entry }
            } else {
                merged.append(entry)
            }
        }
        return merged
    }
}
