import KafkaMessages
import KafkaProtocol

/// What a coordinator is for, as FindCoordinator has it.
enum CoordinatorKind: Int8 {
    case group = 0
    case transaction = 1

    func about(_ name: String) -> String { self == .group ? "group \(name)" : "transactional id \(name)" }
}

extension KafkaClient {
    /// The node that coordinates a group, from what is known if that will do.
    ///
    /// - Throws: also ``KafkaClientError/refused(_:about:detail:)`` with `COORDINATOR_NOT_AVAILABLE`, which may succeed later.
    public func coordinator(of group: String) async throws(KafkaClientError) -> ClusterView.Broker {
        try await coordinator(of: group, .group)
    }

    func coordinator(of name: String, _ kind: CoordinatorKind) async throws(KafkaClientError) -> ClusterView.Broker {
        if let known = coordinators[kind]?[name] { return known }
        guard let found = try await findCoordinators(of: [name], kind)[name] else {
            throw .refused(.coordinatorNotAvailable, about: kind.about(name), detail: nil)
        }
        return found
    }

    /// The coordinators of many groups, tried until all are known: one request for all, where the server has that (KIP-699).
    public func coordinators(of groups: [String]) async throws(KafkaClientError) -> [String: ClusterView.Broker] {
        try await retrying { () async throws(KafkaClientError) in try await self.findCoordinators(of: groups) }
    }

    /// The nodes to ask for a whole list. A dead node stays listed for some seconds; it is left out once others have taken over all that it coordinated.
    func coordinatingNodes(_ kind: CoordinatorKind) async throws(KafkaClientError) -> [ClusterView.Broker] {
        var nodes: [ClusterView.Broker] = []
        for broker in try await known().brokers {
            do throws(KafkaClientError) {
                _ = try await open(broker.address)
                nodes.append(broker)
            } catch {
                guard await coordinatesNothing(broker.id, kind) else { throw error }
            }
        }
        return nodes
    }

    /// Names whose hashes (Java's, of base 31) follow one another, so that each of up to 4,096 shards has one of them.
    private static let namesOfAllShards = (0..<4096).map { (number: Int) in
        let digits: [Int] = [number / 961, number / 31 % 31, number % 31]
        return "martlet-probe-" + String(decoding: digits.map { UInt8(65 + $0) }, as: UTF8.self)
    }

    /// False also where it cannot be told: during an election, or for a user who may not ask.
    private func coordinatesNothing(_ node: Int32, _ kind: CoordinatorKind) async -> Bool {
        coordinators[kind] = nil
        do throws(KafkaClientError) {
            // One name first, so that a user without the right is not refused a thousand times.
            _ = try await coordinator(of: Self.namesOfAllShards[0], kind)
            let found = try await findCoordinators(of: Self.namesOfAllShards, kind)
            return Self.namesOfAllShards.allSatisfy { (found[$0]?.id ?? node) != node }
        } catch {
            return false
        }
    }

    func findCoordinators(
        of names: [String], _ kind: CoordinatorKind = .group
    ) async throws(KafkaClientError) -> [String: ClusterView.Broker] {
        // Before v4 a request asks for one.
        let batch = (try await version(of: FindCoordinatorRequest.self, at: .any) ?? 0) >= 4 ? 1000 : 1
        var missing = names.filter { coordinators[kind]?[$0] == nil }[...]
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
                coordinators[kind, default: [:]][first] = ClusterView.Broker(id: response.nodeId, address: address, rack: nil)
                continue
            }
            for found in response.coordinators {
                try Self.check(found.errorCode, kind.about(found.key), found.errorMessage)
                let address = BrokerAddress(host: found.host, port: Int(found.port))
                coordinators[kind, default: [:]][found.key] = ClusterView.Broker(id: found.nodeId, address: address, rack: nil)
            }
        }
        return coordinators[kind] ?? [:]
    }
}
