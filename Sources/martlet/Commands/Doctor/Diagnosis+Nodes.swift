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
                "node \(id) tells clients to connect to \(address): only programs on its own machine can",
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
                "give its disk room for a copy of the largest segment, or repair what is named; until then the topic grows")
        }
        if let warning = visit.answer.flatMap({ NodeArchive($0.account) })?.warning(of: id) {
            add(.notArchived, node: id, warning, "see that the store can be reached from there, takes what is sent, and keeps up")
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
                .nodeDown, node: id, address: address, "node \(id) is down: \(trouble.what), and the other nodes do not hear it either",
                "start node \(id); the end of its log says why it ended")
        case true:
            add(
                .advertisedWrongly, node: id, address: address,
                "node \(id) runs, and the address that it tells clients does not lead to it from here: \(trouble.what)",
                "set `advertised` on node \(id) to what clients here can dial, or give them a listener of their own (docs/deploy.md, Addresses)"
            )
        case nil:
            add(
                trouble.kind, node: id, address: address, "node \(id), as clients are told to reach it: \(trouble.what)",
                "if node \(id) runs, the address that it advertises is none for clients here (advertised.listeners); if not, start it")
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
            "node \(broker.id) tells clients to connect to \(broker.address), and there answers \(who)",
            "each node needs an address of its own that leads to it: set `advertised` on node \(broker.id)")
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
                .nodesApart, node: node, "node \(node) does not hear \(names), though clients reach both",
                "look at the network between them, at the peers' addresses and at their certificates; both logs name the cause")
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
                .clockOff, "the clock of this machine is \(Self.off(.zero - middle)) that of the nodes", "let it follow a time server (NTP)"
            )
        }
        for clock in clocks where abs(clock.ahead - middle) > Self.clockMax {
            let others = clocks.count < 3 ? "that of this machine" : "those of the others"
            add(
                .clockOff, node: clock.node, "the clock of node \(clock.node) is \(Self.off(clock.ahead - middle)) \(others)",
                "let all machines follow a time server (NTP)")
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
