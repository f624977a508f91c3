import Environment
import KafkaClient

// Nodes at the addresses that clients are told, and what they say of each other.

extension Diagnosis {
    mutating func judge(_ broker: ClusterView.Broker, _ view: ClusterView, _ facts: DoctorFacts) {
        let (id, address) = (broker.id, broker.address)
        guard let visit = facts.nodes[id] else { return }
        if let (kind, what, advice) = Self.trouble(visit, at: address, facts.now) {
            judge(broker, (kind, what, advice), facts)
        } else if let answer = visit.answer, !Self.isIt(id, answer, view) {
            judgeStranger(broker, answer, view)
        } else if address.isLocal, !facts.doors.contains(where: { $0.address.isLocal }) {
            add(
                .advertisedLocally, node: id, address: address,
                "node \(id) advertises \(address): only clients on its own machine can connect",
                "set `advertised` on node \(id) to the name by which clients on other machines reach it")
        }
        for certificate in visit.answer?.account.certificates ?? [] {
            if let warning = CertificateEnd(certificate, at: facts.now).warning(of: id) {
                add(.certificateEnds, node: id, warning, CertificateEnd.advice)
            }
        }
        for trouble in visit.answer?.account.compactionTroubles ?? [] {
            add(
                .notCompacted, node: id, "node \(id) cannot compact \(trouble.partition): \(trouble.cause)",
                "free enough disk space for a copy of the largest segment, or fix the reported cause; until then the topic keeps growing")
        }
        if let warning = visit.answer.flatMap({ NodeArchive($0.account) })?.warning(of: id) {
            add(
                .notArchived, node: id, warning,
                "check that the node can reach the object store, and that the store accepts uploads and keeps up")
        }
    }

    /// A node that cannot be spoken with where clients are told to find it.
    private mutating func judge(
        _ broker: ClusterView.Broker, _ trouble: (kind: Finding.Kind, what: String, advice: String), _ facts: DoctorFacts
    ) {
        let (id, address) = (broker.id, broker.address)
        let isAddress: Bool =
            switch trouble.kind {
            case .unknownHost, .refused, .silent, .noRoute: true
            default: false
            }
        guard isAddress else {
            return add(trouble.kind, node: id, address: address, "node \(id): \(trouble.what)", trouble.advice)
        }
        switch lives(id, facts) {
        case false:
            add(
                .nodeDown, node: id, address: address,
                "node \(id) is down: \(trouble.what), and the other nodes have no contact with it either",
                "start node \(id); the end of its log shows why it stopped")
        case true:
            add(
                .advertisedWrongly, node: id, address: address,
                "node \(id) is running, but its advertised address does not reach it from here: \(trouble.what)",
                "set `advertised` on node \(id) to an address that clients here can reach, or give them their own listener (docs/deploy.md, Addresses)"
            )
        case nil:
            add(
                trouble.kind, node: id, address: address, "node \(id), at its advertised address: \(trouble.what)",
                "if node \(id) is running, it advertises an address that clients here cannot reach (advertised.listeners); if not, start it"
            )
        }
    }

    /// Whether a node runs, as far as others tell; nil: nobody does.
    private func lives(_ node: Int32, _ facts: DoctorFacts) -> Bool? {
        let answers = facts.doors.compactMap(\.visit.answer?.account) + facts.nodes.values.compactMap(\.answer?.account)
        if answers.contains(where: { $0.node == node || $0.hears?.contains(node) == true }) { return true }
        return answers.contains { $0.hears != nil } ? false : nil
    }

    /// Somebody else answers.
    private mutating func judgeStranger(_ broker: ClusterView.Broker, _ answer: Visit.Answer, _ view: ClusterView) {
        let who: String =
            if let other = answer.account.clusterID, let own = view.clusterID, other != own {
                "a node of another cluster, \(other)"
            } else if let id = answer.account.node {
                "node \(id)"
            } else {
                "another node"
            }
        add(
            .advertisedWrongly, node: broker.id, address: broker.address,
            "node \(broker.id) advertises \(broker.address), but that address leads to \(who)",
            "each node must advertise its own address: set `advertised` on node \(broker.id)")
    }

    // MARK: Among each other

    /// Nodes that run, of which one does not hear the other.
    mutating func judgeLinks(_ accounts: [Int32: NodeAccount]) {
        let running = accounts.filter { $0.value.hears != nil }.keys.sorted()
        for node in running {
            let deaf = running.filter { $0 != node && accounts[node]?.hears?.contains($0) == false }
            guard !deaf.isEmpty else { continue }
            let names = deaf.map { "node \($0)" }.joined(separator: " and ")
            add(
                .nodesApart, node: node, "node \(node) has no contact with \(names), though clients reach both",
                "check the network between them, their peer addresses and their certificates; both nodes log the cause")
        }
    }

    /// More is told: records carry the time, and retention and certificates go by it.
    private static let clockMax: Duration = .seconds(1)

    mutating func judgeClocks(_ accounts: [Int32: NodeAccount]) {
        let clocks = accounts.sorted { $0.key < $1.key }.compactMap { node, account in
            account.clockAhead.map { (node: node, ahead: $0) }
        }
        guard !clocks.isEmpty else { return }
        // With three clocks or more the middle one is right; of two nobody knows which is wrong.
        let middle = clocks.count < 3 ? .zero : clocks.map(\.ahead).sorted()[clocks.count / 2]
        if abs(middle) > Self.clockMax {
            add(
                .clockOff, "the clock of this machine is \(Self.off(.zero - middle)) that of the nodes",
                "synchronize it with a time server (NTP)"
            )
        }
        for clock in clocks where abs(clock.ahead - middle) > Self.clockMax {
            let others = clocks.count < 3 ? "that of this machine" : "those of the others"
            add(
                .clockOff, node: clock.node, "the clock of node \(clock.node) is \(Self.off(clock.ahead - middle)) \(others)",
                "synchronize all machines with a time server (NTP)")
        }
    }

    private static func off(_ ahead: Duration) -> String {
        "\(RebalanceStory.span(abs(ahead).milliseconds)) \(ahead < .zero ? "behind" : "ahead of")"
    }
}

private func abs(_ duration: Duration) -> Duration { duration < .zero ? .zero - duration : duration }

extension BrokerAddress {
    /// Whether it leads back to whoever dials it.
    var isLocal: Bool { host.isLoopbackHost }
}
