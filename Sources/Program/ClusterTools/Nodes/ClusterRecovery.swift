import ClusterMetadata
import Environment
package import KafkaClient

/// The steps of `cluster recover --execute`, which follow the contract of each ``ReplicatedState``: first the unclean elections, and then
/// the repair of the state that refers to what they have lost.
package struct ClusterRecovery {
    package private(set) var outcomes: [RecoveryElection.Outcome] = []
    /// The groups whose committed offsets were lowered, in order.
    package private(set) var loweredGroups: [String] = []
    /// What the operator still has to do for a Raft group that is recovered.
    package private(set) var problems: [TopicPartition: [String]] = [:]

    private let client: KafkaClient
    private let election: RecoveryElection

    package init(_ client: KafkaClient, acceptsLoss: Bool) {
        self.client = client
        election = RecoveryElection(client, acceptsLoss: acceptsLoss)
    }

    /// Recovers the metadata and the coordinators.
    /// - Returns: false if the metadata is not recovered, so that nothing else can be.
    package mutating func recoverCoordination() async throws(KafkaClientError) -> Bool {
        for name in ReplicatedState.electionNames {
            outcomes += try await election.run([name: []])
            guard name == ReplicatedState.settings.electionName else { continue }
            guard outcomes.allSatisfy(\.isRecovered) else { return false }
            // A node that was waiting for the recovery serves this request only once it has replayed the metadata.
            _ = try await client.moves()
        }
        return true
    }

    /// Recovers these partitions, and then repairs the state that refers to them or to the coordinators.
    package mutating func recover(_ partitions: [TopicPartition]) async throws(KafkaClientError) {
        outcomes += try await election.run(Dictionary(grouping: partitions, by: \.topic).mapValues { $0.map(\.partition) })
        // Transactions come before committed offsets, as in the elections.
        for state in ReplicatedState.ordered.reversed() { await repair(state) }
    }

    private mutating func repair(_ state: ReplicatedState) async {
        switch state {
        case .producers:
            // The nodes abort the interrupted transactions during the election.
            for outcome in outcomes where outcome.status == .recoveredWithOpenTransactions {
                problems[outcome.place, default: []].append("its open transactions may not be aborted: restart their producers")
            }
        case .groups:
            let offsets = await LostOffsets(after: outcomes, client)
            loweredGroups = offsets.loweredGroups
            for (place, problem) in offsets.problems { problems[place, default: []].append(problem) }
        // These are cut with the records. A share group's coordinator recreates a state that is lost altogether.
        case .deliveries, .publishing, .mirroring: break
        // The registry's leader skips the ids that lost schemas may have had, so no record gets the wrong schema.
        case .records, .schemas: break
        // It refers to nothing.
        case .settings: break
        }
    }
}
