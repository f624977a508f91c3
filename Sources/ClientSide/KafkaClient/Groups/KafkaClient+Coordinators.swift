import KafkaMessages
import KafkaProtocol

/// The key type of FindCoordinator.
package enum CoordinatorKind: Int8 {
    case group = 0
    case transaction = 1

    func about(_ name: String) -> String { self == .group ? "group \(name)" : "transactional id \(name)" }
}

extension KafkaClient {
    /// Returns the coordinator of a group, from the cache if possible.
    ///
    /// - Throws: also ``KafkaClientError/refused(_:about:detail:)`` with `COORDINATOR_NOT_AVAILABLE`, which is retriable.
    public func coordinator(of group: String) async throws(KafkaClientError) -> ClusterView.Broker {
        try await coordinator(of: group, .group)
    }

    func coordinator(of name: String, _ kind: CoordinatorKind) async throws(KafkaClientError) -> ClusterView.Broker {
        if let known = coordinators[kind]?[Name(name)] { return known }
        guard let found = try await findCoordinators(of: [name], kind)[Name(name)] else {
            throw .refused(.coordinatorNotAvailable, about: kind.about(name), detail: nil)
        }
        return found
    }

    /// Finds the coordinators of many groups, retrying until all are known. Batches the lookups if the server supports KIP-699.
    public func coordinators(of groups: [String]) async throws(KafkaClientError) -> [String: ClusterView.Broker] {
        let found = try await retrying { () async throws(KafkaClientError) in try await self.findCoordinators(of: groups) }
        return Dictionary(groups.compactMap { group in found[Name(group)].map { (group, $0) } }) { first, _ in first }
    }

    /// The nodes to query for a full listing. A dead node stays listed for some seconds, and is skipped once it coordinates nothing.
    func coordinatingNodes(_ kind: CoordinatorKind) async throws(KafkaClientError) -> [ClusterView.Broker] {
        var nodes: [ClusterView.Broker] = []
        for broker in try await cluster().brokers {
            do throws(KafkaClientError) {
                _ = try await open(broker.address)
                nodes.append(broker)
            } catch {
                guard await coordinatesNothing(broker.id, kind) else { throw error }
            }
        }
        return nodes
    }

    /// Names with consecutive hashes (Java's string hash, base 31), so that each of up to 4,096 shards owns at least one of them.
    private static let namesOfAllShards = (0..<4096).map { (number: Int) in
        let digits: [Int] = [number / 961, number / 31 % 31, number % 31]
        return "martlet-probe-" + String(decoding: digits.map { UInt8(65 + $0) }, as: UTF8.self)
    }

    /// Also returns false if this cannot be determined: during an election, or if the user is not authorized.
    private func coordinatesNothing(_ node: Int32, _ kind: CoordinatorKind) async -> Bool {
        coordinators[kind] = nil
        do throws(KafkaClientError) {
            // Try one name first, so that an unauthorized user is not denied a thousand times.
            _ = try await coordinator(of: Self.namesOfAllShards[0], kind)
            let found = try await findCoordinators(of: Self.namesOfAllShards, kind)
            return Self.namesOfAllShards.allSatisfy { (found[Name($0)]?.id ?? node) != node }
        } catch {
            return false
        }
    }

    func findCoordinators(
        of names: [String], _ kind: CoordinatorKind = .group
    ) async throws(KafkaClientError) -> [Name: ClusterView.Broker] {
        // Before v4, a request carries only one key.
        let batch = (try await version(of: FindCoordinatorRequest.self, at: .any) ?? 0) >= 4 ? 1000 : 1
        var missing = names.filter { coordinators[kind]?[Name($0)] == nil }[...]
        while let first = missing.first {
            let names = Array(missing.prefix(batch))
            missing = missing.dropFirst(batch)
            let response = try await send(
                FindCoordinatorRequest.with {
                    $0.key = first
                    $0.keyType = kind.rawValue
                    $0.coordinatorKeys = names
                }, to: .any)
            if batch == 1 {
                try Self.check(response.errorCode, kind.about(first), response.errorMessage)
                let address = BrokerAddress(host: response.host, port: Int(response.port))
                coordinators[kind, default: [:]][Name(first)] = ClusterView.Broker(id: response.nodeId, address: address, rack: nil)
                continue
            }
            for found in response.coordinators {
                try Self.check(found.errorCode, kind.about(found.key), found.errorMessage)
                let address = BrokerAddress(host: found.host, port: Int(found.port))
                coordinators[kind, default: [:]][Name(found.key)] = ClusterView.Broker(id: found.nodeId, address: address, rack: nil)
            }
        }
        return coordinators[kind] ?? [:]
    }
}
