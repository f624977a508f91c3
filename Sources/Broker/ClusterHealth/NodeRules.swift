import Environment

/// Finds the problems of single nodes.
struct NodeRules {
    /// Nodes hear from each other several times a second.
    private static let metadataAgeMax: Duration = .seconds(2)
    /// A certificate is reported this many days before it expires, as in the nodes' logs.
    private static let certificateWarningDays: Int64 = 30

    let facts: HealthFacts
    let down: Set<NodeID>

    var problems: [HealthProblem] {
        var problems = facts.nodes.compactMap(reachability)
        problems += facts.nodes.compactMap(links)
        problems += facts.brokenLinks.map { apart($0, from: [$1], though: "other nodes reach both") }
        problems += facts.nodes.compactMap(state)
        for node in facts.nodes {
            problems += node.securityProblems.map { reported($0, by: node.id) }
            guard let report = node.report else { continue }
            // ``ReplicationRules`` reports all lagging replicas as one problem.
            let own = report.problems.filter { $0.kind != .underReplicated }.map { reported($0, by: node.id) } + upkeep(report, of: node.id)
            // Such a node's uploads fail as well, but the object store is not to blame.
            let isBarred = own.contains { $0.kind.barsArchive }
            problems += own.filter { !isBarred || $0.kind != .notArchived }
        }
        return problems
    }

    private func reachability(of node: HealthFacts.Node) -> HealthProblem? {
        let id = node.id
        if case .leadsElsewhere(let address, let other) = node.contact {
            return HealthProblem(
                .advertisedWrongly, node: id, "node \(id) advertises \(address), but that address leads to \(other)",
                remedy: "each node must advertise its own address: set `advertised` on node \(id)")
        }
        if down.contains(id), node.holdsNothing {
            var problem = HealthProblem(
                .nodeDown, node: id, "node \(id) is down, and holds no replicas",
                remedy: "start node \(id), or decommission it: martlet cluster remove-node \(id)")
            problem.mayStop = .anyNode
            return problem
        }
        let remedy = "start node \(id); the end of its log shows why it stopped. If it is running, check the network"
        guard case .failed(let reason) = node.contact else {
            guard down.contains(id) else { return nil }
            return HealthProblem(.nodeDown, node: id, "node \(id) is down, or cut off from the other nodes", remedy: remedy)
        }
        if down.contains(id) { return HealthProblem(.nodeDown, node: id, "node \(id) is down: \(reason)", remedy: remedy) }
        // The node rejects clients on purpose, or uses another protocol, and its security problem says so.
        if node.securityProblems.contains(where: { $0.kind == .servesNoClient || $0.kind == .listenerMissing }) { return nil }
        guard facts.hasController else {
            return HealthProblem(
                .nodeDown, node: id, "node \(id) is running, but does not accept clients: \(reason)",
                remedy: "a starting node waits for the controller: start the nodes that are down. If the disks of a majority are lost, "
                    + "run `martlet cluster recover`")
        }
        return HealthProblem(
            .advertisedWrongly, node: id,
            "node \(id) is running, but connecting to its advertised address fails from here: \(reason)",
            remedy: "if the connection was closed or reset, check whether node \(id) has reached `max.connections`; after a TLS or "
                + "SASL error, check its certificate and the login. Otherwise, unless it is still starting, set its `advertised` to "
                + "an address that clients here can reach, or give them their own listener (docs/operate/addresses.md)")
    }

    private func apart(_ node: NodeID, from others: [NodeID], though evidence: String) -> HealthProblem {
        HealthProblem(
            .nodesApart, node: node, culprits: others,
            "node \(node) has no contact with \(others.map { "node \($0)" }.joined(separator: " and ")), though \(evidence)",
            remedy: "check the network between them and its MTU, their peer addresses and their certificates; both nodes log the cause")
    }

    private func links(of node: HealthFacts.Node) -> HealthProblem? {
        guard node.contact == .responds, let report = node.report, let peers = report.peers else { return nil }
        let unheard = facts.nodes.filter {
            $0.id != node.id && $0.contact == .responds && $0.report?.peers != nil && !peers.contains($0.id)
        }
        if !unheard.isEmpty { return apart(node.id, from: unheard.map(\.id), though: "clients reach both") }
        guard facts.nodes.count > 1, let age = report.metadataAge, age >= Self.metadataAgeMax else { return nil }
        return HealthProblem(
            .staleMetadata, node: node.id, culprits: down.isEmpty ? [node.id] : down.sorted(),
            "node \(node.id) uses ACLs and settings that may be \(age.components.seconds) s old: it has no contact with the controller",
            remedy: "start the nodes that are down, and check the network between the nodes")
    }

    private func state(of node: HealthFacts.Node) -> HealthProblem? {
        let id = node.id
        switch node.state {
        case .active: return nil
        // A drained node still votes. Scripts drain a node, restart it and wait for the cluster before they activate it.
        case .drained:
            return HealthProblem(
                .nodeDrained, node: id, "node \(id) is drained: it keeps its replicas, but hands over their leadership",
                remedy: "when its maintenance is over, run `martlet cluster activate \(id)`")
        case .leaving:
            return HealthProblem(
                .nodeLeaving, node: id, "node \(id) is being decommissioned: its replicas are moving to other nodes",
                remedy: "run `martlet cluster remove-node \(id)` to finish, or `martlet cluster activate \(id)` to cancel")
        }
    }

    private func reported(_ problem: NodeProblem, by node: NodeID) -> HealthProblem {
        HealthProblem(problem.kind, node: node, "node \(node): \(problem.text)", remedy: problem.remedy)
    }

    /// Background work that fails, and certificates that expire.
    private func upkeep(_ report: NodeReport, of node: NodeID) -> [HealthProblem] {
        var problems: [HealthProblem] = []
        for failure in report.compactionFailures {
            problems.append(
                HealthProblem(
                    .notCompacted, node: node, "node \(node) cannot compact \(failure.partition): \(failure.cause)",
                    remedy: "free enough disk space for a copy of the largest segment, or fix the reported cause; "
                        + "until then the topic keeps growing"))
        }
        if let warning = report.archive?.warning(of: node) {
            problems.append(
                HealthProblem(
                    .notArchived, node: node, warning,
                    remedy: "check that the node can reach the object store, and that the store accepts uploads and keeps up; "
                        + "`martlet archive status` shows the backlog"))
        }
        for certificate in report.certificates {
            let days = certificate.daysLeft(at: facts.now)
            guard days < Self.certificateWarningDays else { continue }
            let name = certificate.file.map { "the certificate in \($0) on node \(node)" } ?? "the certificate that node \(node) presents"
            var problem = HealthProblem(
                .certificateEnds, node: node, "\(name) \(days < 0 ? "expired" : "expires in \(days) days,") on \(certificate.end.day)",
                remedy: NodeProblem.certificateRemedy)
            // If the other nodes reject the certificate, `certificate_rejected` still forbids the stop.
            if certificate.isText { problem.mayStop = .anyNode }
            problems.append(problem.asWarning(if: days >= 0))
        }
        return problems
    }
}
