import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore

/// A kind of rule (ACL or quota) that an admin creates and deletes, each time for a new name. Every node enforces it. See ``RuleHistory``.
protocol KeptRules {
    var history: RuleHistory { get }
    /// The principal that the rules apply to.
    var guest: Principal { get }

    /// - Parameter done: receives nil if the connection closed before the response.
    func make(
        _ rule: Int, _ link: ClientLink, _ world: SimulatedWorld,
        done: @escaping (ErrorCode?, SimulatedWorld) throws(SimulationFailure) -> Void)
    func takeBack(
        _ rule: Int, _ link: ClientLink, _ world: SimulatedWorld,
        done: @escaping (ErrorCode?, SimulatedWorld) throws(SimulationFailure) -> Void)
    /// Probes whether a node applies the rule, as a client that is subject to it.
    /// - Parameter done: receives nil if the connection closed before the response.
    func attempt(
        _ rule: Int, _ link: ClientLink, _ world: SimulatedWorld, done: @escaping (Bool?, SimulatedWorld) throws(SimulationFailure) -> Void)
}

/// ACLs that allow a guest to describe a topic.
struct KeptAcls: KeptRules {
    let history = RuleHistory()
    let guest = Principal(name: "guest")

    private func topic(_ rule: Int) -> String { "guarded-\(rule)" }

    func make(
        _ rule: Int, _ link: ClientLink, _ world: SimulatedWorld,
        done: @escaping (ErrorCode?, SimulatedWorld) throws(SimulationFailure) -> Void
    ) {
        let wanted = CreateAclsRequest.AclCreation.with {
            $0.resourceType = 2
            $0.resourceName = topic(rule)
            $0.resourcePatternType = 3
            $0.principal = "\(guest)"
            $0.host = "*"
            $0.operation = 8
            $0.permissionType = 3
        }
        link.ask(CreateAclsRequest.with { $0.creations = [wanted] }, 1...3, world) { (response, world) throws(SimulationFailure) in
            try done(response?.results.first?.errorCode, world)
        }
    }

    func takeBack(
        _ rule: Int, _ link: ClientLink, _ world: SimulatedWorld,
        done: @escaping (ErrorCode?, SimulatedWorld) throws(SimulationFailure) -> Void
    ) {
        let filter = DeleteAclsRequest.DeleteAclsFilter.with {
            $0.resourceTypeFilter = 2
            $0.resourceNameFilter = topic(rule)
            $0.patternTypeFilter = 3
            $0.principalFilter = nil
            $0.hostFilter = nil
            $0.operation = 1
            $0.permissionType = 1
        }
        link.ask(DeleteAclsRequest.with { $0.filters = [filter] }, 1...3, world) { (response, world) throws(SimulationFailure) in
            if let result = response?.filterResults.first, result.errorCode.isNone, result.matchingAcls.count != 1 {
                throw SimulationFailure(.safety, "rule \(rule) was made, and is not there to be deleted")
            }
            try done(response?.filterResults.first?.errorCode, world)
        }
    }

    func attempt(
        _ rule: Int, _ link: ClientLink, _ world: SimulatedWorld, done: @escaping (Bool?, SimulatedWorld) throws(SimulationFailure) -> Void
    ) {
        let request = DescribeTopicPartitionsRequest.with {
            $0.topics = [.with { $0.name = topic(rule) }]
            $0.responsePartitionLimit = 10
        }
        link.ask(request, 0...0, world) { (response, world) throws(SimulationFailure) in
            let code = response?.topics.first?.errorCode
            guard code == nil || code == .topicAuthorizationFailed || code == .unknownTopicOrPartition else {
                throw SimulationFailure(.safety, "a guest is told \(code.map { "\($0)" } ?? "") of a topic that does not exist")
            }
            try done(code.map { $0 == .unknownTopicOrPartition }, world)
        }
    }
}

/// Quotas so low that every request exceeds them. The response's throttle time shows whether the node applies the quota.
struct KeptQuotas: KeptRules {
    let history = RuleHistory()
    let guest = Principal.anonymous

    /// Bytes per second. In the simulator a client may burst up to one second of its quota.
    private static let rate = 1000.0
    private static let requestBytes = 1500

    private func program(_ rule: Int) -> String { "limited-\(rule)" }

    private func set(
        _ rule: Int, _ rate: Double?, _ link: ClientLink, _ world: SimulatedWorld,
        done: @escaping (ErrorCode?, SimulatedWorld) throws(SimulationFailure) -> Void
    ) {
        let entry = AlterClientQuotasRequest.EntryData.with {
            $0.entity = [
                .with {
                    $0.entityType = "client-id"
                    $0.entityName = program(rule)
                }
            ]
            $0.ops = [
                .with {
                    $0.key = "producer_byte_rate"
                    $0.value = rate ?? 0
                    $0.remove = rate == nil
                }
            ]
        }
        link.ask(AlterClientQuotasRequest.with { $0.entries = [entry] }, 0...1, world) { (response, world) throws(SimulationFailure) in
            try done(response?.entries.first?.errorCode, world)
        }
    }

    func make(
        _ rule: Int, _ link: ClientLink, _ world: SimulatedWorld,
        done: @escaping (ErrorCode?, SimulatedWorld) throws(SimulationFailure) -> Void
    ) { set(rule, Self.rate, link, world, done: done) }

    func takeBack(
        _ rule: Int, _ link: ClientLink, _ world: SimulatedWorld,
        done: @escaping (ErrorCode?, SimulatedWorld) throws(SimulationFailure) -> Void
    ) { set(rule, nil, link, world, done: done) }

    func attempt(
        _ rule: Int, _ link: ClientLink, _ world: SimulatedWorld, done: @escaping (Bool?, SimulatedWorld) throws(SimulationFailure) -> Void
    ) {
        // The topic does not exist, so the request's only effect is to use up the quota.
        let request = ProduceRequest.with {
            $0.acks = 1
            $0.timeoutMs = 1000
            $0.topicData = [
                .with {
                    $0.name = "nowhere"
                    $0.partitionData = [.with { $0.records = RecordData(ByteBuffer(repeating: 0, count: Self.requestBytes)) }]
                }
            ]
        }
        link.ask(request, 3...9, as: program(rule), world) { (response, world) throws(SimulationFailure) in
            try done(response.map { $0.throttleTimeMs > 0 }, world)
        }
    }
}
