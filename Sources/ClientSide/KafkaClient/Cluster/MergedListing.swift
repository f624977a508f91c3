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

    /// Sorts the entries by name. Just after a move, two nodes list a name, and the entry of its present coordinator is kept.
    package func merge<Entry: Sendable>(
        _ entries: [Entry], of kind: CoordinatorKind, name: @Sendable (Entry) -> String, node: @Sendable (Entry) -> Int32
    ) async throws(KafkaClientError) -> [Entry] {
        let sorted = entries.sorted { name($0) < name($1) }
        func isSame(_ one: Entry, _ other: Entry) -> Bool { name(one).utf8.elementsEqual(name(other).utf8) }
        let repeated = zip(sorted, sorted.dropFirst()).filter { isSame($0, $1) }.map { name($0.0) }
        guard !repeated.isEmpty else { return sorted }
        var coordinators: [String: ClusterView.Broker] = [:]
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
                if node(entry) == coordinators[name(entry)]?.id { merged[merged.count - 1] = entry }
            } else {
                merged.append(entry)
            }
        }
        return merged
    }
}
