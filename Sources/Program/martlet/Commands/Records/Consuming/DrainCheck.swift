import KafkaClient
import KafkaMessages

/// Decides whether a member of a share group can expect more records. An empty share fetch does not show that: it looks the same while
/// tiered storage is down, and while an open transaction or a blocked key holds the records back. The group's state tells them apart.
struct DrainCheck {
    /// How long to wait for the lag of a server that does not list the unfinished records.
    private static let patience: Duration = .seconds(6)
    private static let rangesPerRequest: Int32 = 1000

    private let client: KafkaClient
    private let group: String
    private let topics: [String]
    /// Whether to mention a lag that remains.
    private let notesLag: Bool
    /// The first deliverable offset of each partition that has one, and since when none of them has changed.
    private var stalled: (offsets: [TopicPartition: Int64], since: ContinuousClock.Instant)?

    init(_ client: KafkaClient, group: String, topics: [String], notesLag: Bool) {
        self.client = client
        self.group = group
        self.topics = topics
        self.notesLag = notesLag
    }

    private var admin: ShareGroupAdmin { ShareGroupAdmin(client, group: group) }

    /// - Parameter idle: for how long the member could have received records, and has not.
    /// - Throws: if records have been out of reach for the whole timeout.
    mutating func isDrained(_ assigned: [TopicPartition], idle: Duration) async throws -> Bool {
        let all = try await admin.partitions().filter { topics.contains($0.topic) }
        if assigned.isEmpty || all.outage != nil {
            guard idle > client.options.retryTimeout else { return false }
            throw KafkaClientError.invalid("records may be missing: \(all.outage ?? "group \(group) has assigned no partitions")")
        }
        // A fetch of this member may be under way, or may have acquired them a moment ago.
        if all.contains(where: { $0.mayHaveUndelivered || $0.acquired > 0 }), idle < .seconds(1) { return false }
        let own = Set(assigned)
        let open = all.filter { $0.mayHaveUndelivered && own.contains($0.place) }
        if !open.isEmpty {
            let isMartlet = try await client.version(of: MartletAdminRequest.self, at: .coordinator(group)) != nil
            guard isMartlet ? try await hasNothingToDeliver(in: open) : idle > Self.patience else { return false }
        }
        if notesLag, let lag = all.lag, lag > 0 {
            Console.note("the group's lag is still \(lag): those records wait, or belong to other members")
        }
        return true
    }

    private mutating func hasNothingToDeliver(in partitions: [QueuePartition]) async throws -> Bool {
        let stable = try await client.offsets(of: .latest, in: partitions.map(\.place), committedOnly: true)
        var offsets: [TopicPartition: Int64] = [:]
        for partition in partitions { offsets[partition.place] = try await firstDeliverable(in: partition.place, below: stable) }
        guard let first = offsets.keys.min() else { return true }
        // The offsets also advance without a record for this member, for example past aborted transactions.
        if stalled?.offsets != offsets { stalled = (offsets, .now) }
        guard let since = stalled?.since, .now - since > client.options.retryTimeout else { return false }
        throw KafkaClientError.invalid(
            "records are missing: the backlog of \(first) is not being delivered. Tiered storage may be down, or the group may be at a "
                + "limit: see `martlet cluster status` and `martlet groups unfinished`")
    }

    /// - Parameter stable: the last stable offsets. Later records may wait for a transaction, and are never only in tiered storage.
    /// - Returns: nil if every record is with a member or has a reason to wait; -1 if that is unknown.
    private func firstDeliverable(in place: TopicPartition, below stable: [TopicPartition: Int64]) async throws -> Int64? {
        let end = stable[place] ?? .max
        var next: Int64 = 0
        while true {
            // A group that starts at a time has no start offset until it has read the log.
            guard let page = try await admin.partitions([place], unfinishedMax: Self.rangesPerRequest, from: next).first,
                let start = page.startOffset
            else { return -1 }
            // Nothing can block the first record then, even if it is in a stored backlog, which is not listed.
            if page.lag != 0, page.acquired + page.waiting + page.archiving == 0, start < end { return start }
            let ranges = (page.unfinished ?? []).filter { $0.firstOffset < end }
            if let available = ranges.first(where: { $0.state == "available" }) { return available.firstOffset }
            guard let last = ranges.last else { return nil }
            next = last.lastOffset + 1
        }
    }
}

extension QueuePartition {
    /// Whether the lag is more than the records that are with a member, wait for a retry, or become dead letters.
    fileprivate var mayHaveUndelivered: Bool { lag ?? .max > acquired + waiting + archiving }
}
