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
    /// The lost epochs of the partitions that needed no election, because they have just had one.
    private var earlierLosses: [TopicPartition: Int32] = [:]

    /// A recovery raises the leader epoch by more than this.
    private static let epochJumpMin: Int32 = 50
    /// For how long after an election a run finishes its repairs.
    private static let repairMinutes: Int64 = 24 * 60
    private static let checkedAtOnce = 1000

    package init(_ client: KafkaClient, acceptsLoss: Bool) {
        self.client = client
        election = RecoveryElection(client, acceptsLoss: acceptsLoss)
    }

    /// - Returns: false if the metadata is not recovered, so that nothing else can be.
    package mutating func recoverMetadata() async throws(KafkaClientError) -> Bool {
        for name in ReplicatedState.electionNames.prefix(1) { outcomes += try await election.run([name: []]) }
        guard outcomes.allSatisfy(\.isRecovered) else { return false }
        // A node that was waiting for the recovery serves this request only once it has replayed the metadata.
        _ = try await client.moves()
        return true
    }

    package mutating func recoverCoordinators() async throws(KafkaClientError) {
        for name in ReplicatedState.electionNames.dropFirst() { outcomes += try await election.run([name: []]) }
    }

    /// Recovers these partitions and any other selected one that needs it. Then repairs the state that refers to them or to the
    /// coordinators.
    /// - Parameter leaderEpochs: those of all selected partitions. A run that has recovered some of them may have been interrupted.
    package mutating func recover(
        _ partitions: [TopicPartition], leaderEpochs: [TopicPartition: Int32], atMs time: Int64
    ) async throws(KafkaClientError) {
        try await elect(partitions[...])
        // For a few seconds after a loss, Metadata still names the former leader. So the node judges the other partitions too.
        let others = Set(leaderEpochs.keys).subtracting(partitions).sorted()
        for start in stride(from: 0, to: others.count, by: Self.checkedAtOnce) {
            try await elect(others[start...].prefix(Self.checkedAtOnce))
        }
        earlierLosses = leaderEpochs.compactMapValues { Self.lostEpoch(before: $0, atMs: time) }
        for outcome in outcomes { earlierLosses[outcome.place] = nil }
        // Transactions come before committed offsets, as in the elections.
        for state in ReplicatedState.ordered.reversed() { await repair(state) }
    }

    private mutating func elect(_ partitions: ArraySlice<TopicPartition>) async throws(KafkaClientError) {
        outcomes += try await election.run(Dictionary(grouping: partitions, by: \.topic).mapValues { $0.map(\.partition) })
    }

    /// An epoch between the lost and the new ones; nil unless the leader epoch is near the minutes since 1970, as a recovery leaves it.
    static func lostEpoch(before leaderEpoch: Int32, atMs time: Int64) -> Int32? {
        Int64(leaderEpoch) > time / 60_000 - repairMinutes ? leaderEpoch - epochJumpMin : nil
    }

    private mutating func repair(_ state: ReplicatedState) async {
        switch state {
        case .producers:
            // The nodes abort the interrupted transactions during the election.
            for outcome in outcomes where outcome.status == .recoveredWithOpenTransactions {
                problems[outcome.place, default: []].append("its open transactions may not be aborted: restart their producers")
            }
        case .groups:
            let offsets = await LostOffsets(after: outcomes, earlier: earlierLosses, client)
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
