import Environment
package import KafkaMessages

extension DescribeGroupsResponse.DescribedGroup {
    /// Adds the generation and the rebalance history, oldest first, for `martlet groups explain`. Only requests that set
    /// `ExplainRebalances` get them. For all others, the response is identical to Kafka's.
    ///
    /// - Parameter awaited: the members that have not rejoined the current rebalance, which is last in the history; nil if there is none.
    package mutating func explain(by image: ClassicMembership, awaited: [String]?) {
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
    package init(_ fact: RebalanceFact) {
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
    package init(_ cause: RebalanceCause) {
        self.init()
        kind = Int8(cause.kind.rawValue)
        memberId = cause.member
        instanceId = cause.instanceID
        clientId = cause.clientID
        detail = cause.detail
        ms = cause.milliseconds
    }
}
