import ClusterMetadata
import DisplayText
import Environment
import KafkaClient
import KafkaProtocol

/// Lowers the committed offsets that are past the records which a recovery has kept.
///
/// New records get the lost offsets. A consumer that resumed from such a commit would skip them, unless it validates leader epochs.
struct LostOffsets {
    /// The groups whose offsets were lowered, in order.
    private(set) var loweredGroups: [String] = []
    /// What the operator has to do for a partition, because a group may still skip its records.
    private(set) var problems: [TopicPartition: String] = [:]

    private let client: KafkaClient
    private var lostEpochs: [TopicPartition: Int32] = [:]
    /// The partitions that another run has recovered. Groups may have read their new records, so only an offset past the log end is lost.
    private let recoveredEarlier: Set<TopicPartition>
    /// The offset of the first record after the recovery, where it is known already.
    private var ends: [TopicPartition: Int64] = [:]

    /// - Parameter earlier: the lost epochs of the partitions that were recovered before these outcomes.
    init(after outcomes: [RecoveryElection.Outcome], earlier: [TopicPartition: Int32], _ client: KafkaClient) async {
        self.client = client
        lostEpochs = earlier
        recoveredEarlier = Set(earlier.keys)
        for outcome in outcomes where outcome.isRecovered && outcome.state.electionName == nil {
            lostEpochs[outcome.place] = outcome.lostEpoch
            if outcome.restartsEmpty { ends[outcome.place] = 0 }
        }
        guard !lostEpochs.isEmpty else { return }
        // No group must wait for an unavailable coordinator or a second run, because new records may hide its loss until then.
        do throws(KafkaClientError) {
            let (available, outage) = try await MergedListing(client).groups(allowsOutage: true)
            var denial = try await lowerOffsets(ofAll: available)
            if outcomes.contains(where: { $0.state == .groups && !$0.isRecovered }) {
                giveUp(because: "a group coordinator has no leader")
            } else if outage != nil {
                // A node may not have heard yet of a coordinator that was just recovered.
                let repaired = Set(available.map(\.id))
                let rest = try await client.listGroups().filter { !repaired.contains($0.id) }
                denial = try await lowerOffsets(ofAll: rest) ?? denial
            }
            if let denial { giveUp(because: "\(denial)") }
        } catch {
            giveUp(because: "\(error)")
        }
    }

    /// - Returns: the last error of an ACL, which does not keep the other groups from their repair.
    private mutating func lowerOffsets(ofAll groups: [GroupListing]) async throws(KafkaClientError) -> KafkaClientError? {
        var denial: KafkaClientError?
        for group in groups where group.type != "share" {
            do throws(KafkaClientError) {
                try await lowerOffsets(of: group.id)
            } catch {
                guard error.code == .groupAuthorizationFailed || error.code == .topicAuthorizationFailed else { throw error }
                denial = error
            }
        }
        return denial
    }

    private mutating func giveUp(because reason: String) {
        let text = "committed offsets may be past its records (\(reason)): run this command again before producers write"
        for place in lostEpochs.keys { report(text, for: place) }
    }

    private mutating func report(_ text: String, for place: TopicPartition) {
        problems[place] = problems[place].map { "\($0); \(text)" } ?? text
    }

    private mutating func lowerOffsets(of group: String) async throws(KafkaClientError) {
        let committed = try await client.committedOffsets(of: group)
        let doubtful: [TopicPartition] = committed.keys.filter(recoveredEarlier.contains)
        let logEnds: [TopicPartition: Int64] = doubtful.isEmpty ? [:] : try await client.offsets(of: .latest, in: doubtful)
        var lowered: [TopicPartition: GroupOffset] = [:]
        for (place, old) in committed {
            if recoveredEarlier.contains(place), old.offset <= logEnds[place] ?? .max { continue }
            // A commit with a later epoch is for records from after the recovery.
            guard let epoch = lostEpochs[place], old.leaderEpoch ?? epoch <= epoch else { continue }
            let end = try await end(of: place, epoch: epoch)
            if old.offset > end { lowered[place] = GroupOffset(offset: end, metadata: old.metadata) }
        }
        guard !lowered.isEmpty else { return }
        do throws(KafkaClientError) {
            try await client.commitOffsets(lowered, of: group)
            loweredGroups.append(group)
        } catch {
            guard error.code == .unknownMemberId else { throw error }
            // Only its members can commit for a group. Those that commit leader epochs notice the loss by themselves.
            for (place, new) in lowered where committed[place]?.leaderEpoch == nil {
                let topic = "--topic\(place.topic.hasPrefix("-") ? "=" : " ")\(place.topic):\(place.partition)"
                let remedy = ShownName(group).command(
                    "martlet groups reset-offsets", options: "\(topic) --to-offset \(new.offset) --execute")
                let text = "group \(ShownName(group)) would skip new records: stop it, and run `\(remedy)`"
                report(text, for: place)
            }
        }
    }

    /// Not the log end, because producers may have written since the recovery.
    private mutating func end(of place: TopicPartition, epoch: Int32) async throws(KafkaClientError) -> Int64 {
        if let end = ends[place] { return end }
        guard let end = try await EpochEnds.read([place: epoch], client)[place] else {
            throw .invalid("\(place) does not report where its lost epoch ends")
        }
        ends[place] = end
        return end
    }
}
