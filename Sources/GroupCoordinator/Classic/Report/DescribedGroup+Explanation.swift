import Environment
public import KafkaMessages

extension DescribeGroupsResponse.DescribedGroup {
    /// Adds what `martlet groups explain` asks for by the request's `ExplainRebalances`: the generation, and why the group rebalanced, the oldest
    /// first. Only for requests that ask: to others the answer is Kafka's, byte for byte.
    ///
    /// - Parameter awaited: who has not joined the rebalance under way, which is then the last of the history; nil: there is none.
    public mutating func explain(by image: ClassicMembership, awaited: [String]?) {
        generation = image.generation
        rebalances = image.history.map(DescribeGroupsResponse.Rebalance.init)
        if let awaited, !rebalances.isEmpty {
            rebalances[rebalances.count - 1].generation = -1
            rebalances[rebalances.count - 1].waitsFor = awaited
        }
    }
}

extension DescribeGroupsResponse.Rebalance {
    /// A rebalance that has formed its generation.
    public init(_ fact: RebalanceFact) {
        self.init()
        generation = fact.generation
        begunAtMs = fact.begunAt.milliseconds
        causes = fact.causes.map(DescribeGroupsResponse.Cause.init)
        joinMs = fact.joinMilliseconds
        lastToJoin = fact.lastToJoin
        syncMs = fact.syncMilliseconds ?? -1
        members = fact.members
    }
}

extension DescribeGroupsResponse.Cause {
    public init(_ cause: RebalanceCause) {
        self.init()
        kind = Int8(cause.kind.rawValue)
        memberId = cause.member
        instanceId = cause.instanceID
        clientId = cause.clientID
        detail = cause.detail
        ms = cause.milliseconds
    }
}
