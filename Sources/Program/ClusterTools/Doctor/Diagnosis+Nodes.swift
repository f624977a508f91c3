import ClusterHealth
import Environment
import KafkaClient
import NodeConfig

// What only a client can find out about a node: why its advertised address fails, and how its clock differs.

extension Diagnosis {
    mutating func judge(_ broker: ClusterView.Broker, _ view: ClusterView, _ facts: DoctorFacts) {
        let id = broker.id
        let address = broker.address
        guard let visit = facts.nodes[id] else { return }
        if let (kind, what, advice) = Self.trouble(visit, at: address, facts.now) {
            // The health verdict says why a node rejects clients on purpose.
            let reported = facts.nodes.values.flatMap { $0.answer?.account.securityProblems[id] ?? [] }
            if reported.contains(where: { HealthProblem.Kind($0.kind) == .servesNoClient }) { return }
            judge(broker, (kind, what, advice), facts)
        } else if let response = visit.answer, Self.isIt(id, response, view), address.isLocal,
            !facts.bootstrapServers.contains(where: { $0.address.isLocal })
        {
            add(
                .advertisedLocally, node: id, address: address,
                "node \(id) advertises \(address): only clients on its own machine can connect",
                "set `advertised` on node \(id) to the name by which clients on other machines reach it")
        }
    }

    /// Adds a finding for a node that is unusable at its advertised address.
    private mutating func judge(
        _ broker: ClusterView.Broker, _ trouble: (kind: Finding.Kind, what: String, advice: String), _ facts: DoctorFacts
    ) {
        let id = broker.id
        let address = broker.address
        let isAddress: Bool =
            switch trouble.kind {
            case .unknownHost, .refused, .silent, .noRoute: true
            default: false
            }
        guard isAddress else {
            return add(trouble.kind, node: id, address: address, "node \(id): \(trouble.what)", trouble.advice)
        }
        // The health verdict says whether the node is down or advertises a wrong address, provided that any node reports its peers.
        let accounts = facts.bootstrapServers.compactMap(\.visit.answer?.account) + facts.nodes.values.compactMap(\.answer?.account)
        guard accounts.allSatisfy({ $0.hears == nil }) else { return }
        add(
            trouble.kind, node: id, address: address, "node \(id), at its advertised address: \(trouble.what)",
            "if node \(id) is running, it advertises an address that clients here cannot reach (advertised.listeners); if not, start it")
    }

    // MARK: Clocks

    /// A larger clock skew is reported: record timestamps, retention and certificates depend on the clock.
    private static let clockMax: Duration = .seconds(1)

    mutating func judgeClocks(_ accounts: [Int32: NodeAccount]) {
        let clocks = accounts.sorted { $0.key < $1.key }.compactMap { node, account in
            account.clockAhead.map { (node: node, ahead: $0) }
        }
        guard !clocks.isEmpty else { return }
        // With three or more clocks, trust the median. With fewer, compare each with this machine's clock.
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
        "\(RebalanceSummary.span(abs(ahead).milliseconds)) \(ahead < .zero ? "behind" : "ahead of")"
    }
}

private func abs(_ duration: Duration) -> Duration { duration < .zero ? .zero - duration : duration }

extension BrokerAddress {
    /// Whether this is a loopback address.
    var isLocal: Bool { host.isLoopbackHost }
}
