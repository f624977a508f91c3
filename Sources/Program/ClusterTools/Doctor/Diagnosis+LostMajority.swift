import DisplayText
import KafkaClient

// A cluster that waits for `martlet cluster recover`. Its nodes refuse clients and nothing has a leader, so other findings would only
// mislead.

extension Diagnosis {
    /// - Returns: whether the metadata has lost its majority.
    mutating func judgeLostMajority(_ facts: DoctorFacts) -> Bool {
        guard let lost = facts.lostMajority else { return false }
        add(.lostMajority, node: lost.survivor, address: lost.address, lost.text, lost.advice)
        return true
    }

    /// For partitions without a leader although all their nodes respond: starting a node cannot help them. Nil if there are none.
    static func adviceForLostPartitions(_ facts: DoctorFacts) -> String? {
        let places = (facts.view?.topics ?? []).flatMap { topic in
            topic.partitions.filter { $0.leader < 0 && $0.replicas.allSatisfy { facts.nodes[$0]?.answer != nil } }
                .map { TopicPartition(topic.name, $0.index) }
        }
        guard !places.isEmpty else { return nil }
        return "all nodes of \(places.abridged) are running; if their logs report lost disks, run `martlet cluster recover --execute`"
    }
}

extension Examination {
    /// Asks the given addresses that accept connections, unless the cluster has a controller.
    package func lostMajority(_ facts: DoctorFacts) async -> RecoveryProbe? {
        guard facts.view?.controller == nil else { return nil }
        let reachable = facts.bootstrapServers.filter { server in
            switch server.visit {
            case .failed, .speaksTLS, .speaksPlaintext, .loginRejected, .loginRequired: false
            case .answered, .mute: true
            }
        }
        return await RecoveryProbe.find(among: reachable.map(\.address), options)
    }
}
