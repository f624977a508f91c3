import DisplayText
import Environment
import struct Gateway.LostMajority
import KafkaClient

// A cluster that waits for `martlet cluster recover`. Its nodes refuse clients and nothing has a leader, so other findings would only
// mislead.

extension Diagnosis {
    /// - Returns: whether the metadata has lost its majority.
    mutating func judgeLostMajority(_ facts: DoctorFacts) -> Bool {
        guard let lost = facts.lostMajority else { return false }
        let survivor = lost.survivor.map { "; node \($0) has the most complete copy" } ?? ""
        add(
            .lostMajority, node: lost.survivor, address: lost.address,
            "the cluster has lost the majority of its metadata, because \(LostMajority.describe(emptied: lost.emptied.map { NodeID($0) }))"
                + survivor,
            LostMajority.advice + ". Data that only the lost disks had is then gone")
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
        var options = options
        // A node that waits for the recovery responds at once, and one that hangs has already been waited for.
        options.connectTimeout = min(options.connectTimeout, .seconds(2))
        options.requestTimeout = min(options.requestTimeout, .seconds(2))
        for server in facts.bootstrapServers {
            switch server.visit {
            case .failed, .speaksTLS, .speaksPlaintext, .loginRejected, .loginRequired: continue
            case .answered, .mute:
                // The visit's own finding reports a failure of this address.
                do throws(KafkaClientError) { if let lost = try await RecoveryProbe.ask(server.address, options) { return lost } } catch {
                    continue
                }
            }
        }
        return nil
    }
}
