import Authorization
package import ClusterHealth
package import ClusterMetadata
import Environment
import GroupCoordinator
import KafkaProtocol
import Quotas
import Replication

// Describes the problems that only this node can detect. Any thread.

extension GatewayShared {
    /// A batch is rejected if it does not fit above the reserve, so the disk is full while a little room is still left.
    private static let diskRoomMin: Int64 = 2 << 20
    /// How long a rejected connection is reported. A command's own connection proves that the node is not full at that very moment.
    private static let overflowReported: Duration = .seconds(60)
    /// Entries of `node.problems` that are listed for each kind. The last one says how many more there are.
    private static let problemsPerKindMax = 100

    package func localProblems(_ image: MetadataImage, diskRoomBytes: Int64?) -> [NodeReport.Problem] {
        let findings = health.findings
        var problems = notedProblems
        problems += archive.troubles.map {
            .init(
                .notArchived, $0,
                remedy:
                    "check the node's archive settings, and that the store accepts uploads and deletions; then run `martlet archive flush`")
        }
        if let warning = security.flatMap({ SecurityFindings.anonymousSuperUser($0, in: image) }) { problems.append(warning) }
        if let diskRoomBytes, diskRoomBytes < Self.diskRoomMin {
            let reserve = roundedSize(limits.journal.freeBytesReserve)
            problems.append(
                .init(
                    .diskFull,
                    "its disk is full except for the reserve of \(reserve), so it rejects records and offset commits: "
                        + "writes fail unless a majority of their replicas has space",
                    remedy: "enlarge the disk, delete topics or shorten their retention; the node resumes by itself"))
        }
        problems += health.blockedCores(at: environment.clock.now).map {
            .init(
                .init(NodeProblem.Kind.writesStalled.rawValue),
                "core \($0) has been blocked for \(NodeHealth.coreSilenceMax.components.seconds) s, and so have its partitions and clients",
                remedy: "check whether the disk hangs, and restart the node")
        }
        var stalled = PartitionList()
        for name in findings.flatMap(\.stalledMoves) { stalled.add(name) }
        if !stalled.isEmpty {
            let seconds = NodeHealth.moveStallMax.components.seconds
            problems.append(
                .init(
                    .moveStuck, "the reassignment of \(stalled) has made no progress for \(seconds) s",
                    remedy:
                        "check the replication throttle and the logs of this node and of the leader, or reassign the partitions to other nodes"
                ))
        }
        problems += rebalanceProblems(findings.flatMap(\.stalledRebalances))
        problems += forwardingPeers.stalled.map {
            .init(
                .nodesApart, "it cannot forward its clients' requests to node \($0), which does not respond on the forwarding connection",
                remedy: "check that the network admits three connections between the two nodes' peer addresses, and read both logs")
        }
        if hasSingleAddressListeners, !ClusterState.expects(.forwarding, in: image) {
            problems.append(
                .init(
                    .listenerWaiting,
                    "its single-address listeners serve no client until all nodes run a release with feature level \(FeatureLevel.forwarding)",
                    remedy: "upgrade the other nodes, which `martlet cluster status` names; until then, use a direct listener"))
        }
        let costly = findings.flatMap(\.groupsWithCostlyExpressions).map { Name($0) }
        if let first = costly.min() {
            let groups = "group \(first.text.prefix(bytesMax: 200))" + (costly.count > 1 ? " and \(costly.count - 1) more" : "")
            problems.append(
                .init(
                    .limitReached, "a regular expression of \(groups) gets no new topics: matching it takes too many steps",
                    remedy: "subscribe with a simpler expression, or name the topics"))
        }
        if let (admission, at) = connections.overflow, environment.clock.now - at < Self.overflowReported {
            problems.append(
                .init(
                    .limitReached, "it has rejected client connections in the last minute: \(admission)",
                    remedy: "raise `max.connections` or the open file limit, or find the clients that open so many connections"))
        }
        if findings.contains(where: { $0.fullShards > 0 }) {
            problems.append(
                .init(
                    .limitReached,
                    "it rejects new consumer groups: a coordinator shard has reached its limit of \(limits.groups.groupsMax)",
                    remedy: "delete unused groups, or raise `limits.groups.groups-max`"))
        }
        if let subject = limitRejections.recent(at: environment.clock.now) {
            problems.append(
                .init(
                    .limitReached, "a limit has rejected a request for \(subject) in the last minute",
                    remedy: "search the node's log for `rejected a request`, which names the user and the limit"))
        }
        // Every node has the same metadata, so one of them reports its limits.
        if leaders.leader(of: .metadata)?.node == node { problems += metadataLimits(image) }
        return problems
    }

    /// One problem, which names the first few groups.
    private func rebalanceProblems(_ stalled: [StalledRebalance]) -> [NodeReport.Problem] {
        guard !stalled.isEmpty else { return [] }
        var parts = stalled.sorted { Name($0.group) < Name($1.group) }.prefix(3).map { rebalance in
            let cause =
                switch rebalance.cause {
                case .noTarget: "has no target assignment"
                case .notRevoked(let member): "waits for member \(member.prefix(bytesMax: 200)) to revoke partitions"
                case .notReconciled(let member): "waits for member \(member.prefix(bytesMax: 200)) to reach its target"
                }
            return "group \(rebalance.group.prefix(bytesMax: 200)) \(cause)"
        }
        if stalled.count > parts.count { parts.append("and \(stalled.count - parts.count) more") }
        let seconds = limits.groups.rebalanceStallMax.components.seconds
        return [
            .init(
                .rebalanceStuck, "a rebalance has stalled for \(seconds) s: \(parts.joined(separator: "; "))",
                remedy: "run `martlet groups describe GROUP`, and restart a consumer that has stopped polling. If the group has no target "
                    + "assignment, look for the cause in this node's log")
        ]
    }

    private var notedProblems: [NodeReport.Problem] {
        let all = health.problems.all
        return NodeProblem.Kind.allCases.flatMap { kind in
            let ofKind = all.filter { $0.kind == kind }
            var listed = ofKind.prefix(Self.problemsPerKindMax).map { NodeReport.Problem(.init(kind.rawValue), $0.text, remedy: $0.remedy) }
            if ofKind.count > listed.count { listed[listed.count - 1].text += " (and \(ofKind.count - listed.count) more of this kind)" }
            return listed
        }
    }

    private func metadataLimits(_ image: MetadataImage) -> [NodeReport.Problem] {
        let now = environment.clock.wallTime
        // Expired tokens make room for new ones.
        let tokens = image.tokens.count < MetadataImage.tokensMax ? 0 : image.tokens.inOrder.count { $0.value.expires >= now }
        let partitions = limits.metadata.partitionLimit(at: image.featureLevel)
        let tables: [(what: String, count: Int, max: Int, remedy: String)] = [
            ("partitions", image.partitionCount, partitions.count, "delete unused topics, or \(partitions.remedy)"),
            ("ACLs", image.rules.count, MetadataImage.rulesMax, "delete unused ACLs, or replace them with prefixed ones"),
            ("users", image.users.count, MetadataImage.usersMax, "delete unused users"),
            ("quota entities", image.quotas.count, MetadataImage.quotasMax, "delete unused quotas, or replace them with a default"),
            ("delegation tokens", tokens, MetadataImage.tokensMax, "expire unused tokens"),
            (
                "groups with their own settings", image.groupConfigs.count, limits.metadata.configuredGroupsMax,
                "delete the settings of unused groups"
            ),
        ]
        return tables.filter { $0.count >= $0.max }.map {
            .init(.limitReached, "it rejects new \($0.what): the cluster has reached its limit of \($0.max)", remedy: $0.remedy)
        }
    }
}
