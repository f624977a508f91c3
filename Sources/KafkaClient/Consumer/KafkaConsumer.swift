import KafkaProtocol

/// How far a member of a group has read, for ``KafkaProducer/sendOffsets(_:)``.
public struct ConsumedOffsets: Sendable {
    /// Of the next record to be read.
    public var offsets: [TopicPartition: Int64]
    let member: Membership
}

/// Reads records: of certain partitions, or its share of topics as a member of a group.
///
/// One task polls, deals with the records, and commits. Partitions change hands only within ``poll(wait:)``, and nothing is committed unasked.
/// Close it when done.
public actor KafkaConsumer {
    static let closedError = KafkaClientError.invalid("the consumer is closed")

    /// The partitions that it reads, in order. In a group: as of the last poll.
    public private(set) var assignment: [TopicPartition]

    let client: KafkaClient
    /// For fetches alone: they wait at the nodes.
    let fetcher: KafkaClient
    let options: ConsumerOptions
    /// Of those partitions whose position is known.
    var readers: [TopicPartition: PartitionReader] = [:]
    /// Partitions whose position was outside their log.
    var outOfRange: Set<TopicPartition> = []
    /// At most one for each leader. They outlive a poll, so that a node with records need not wait for one without.
    var fetches: [BrokerAddress: Task<Void, Never>] = [:]
    /// What a fetch has met, for the next poll to throw.
    var failure: KafkaClientError?
    /// The wait of a poll; cancelled when a fetch is answered.
    var nap: Task<Void, any Error>?
    private(set) var isClosed = false
    private let member: GroupMember?
    /// Under which it got its assignment; nil: it has to join.
    private var membership: Membership?
    /// Where partitions without a committed offset were begun. To ask for the latest offset once more would skip records.
    private var starts: [TopicPartition: Int64] = [:]
    private var isPolling = false

    /// A member of a group. It joins with its first poll, on connections of its own. Topics that are not there yet are waited for.
    public init(_ client: KafkaClient, group: String, topics: [String], options: ConsumerOptions = ConsumerOptions())
        throws(KafkaClientError)
    {
        guard !group.isEmpty, !topics.isEmpty else { throw .invalid("a group member needs a group id and at least one topic") }
        try options.check()
        let own = client.sibling(retryTimeout: options.retryTimeout)
        self.init(own, GroupMember(own, group: group, topics: Set(topics).sorted(), options: options), [], options)
    }

    /// A reader of certain partitions, without a group.
    public init(_ client: KafkaClient, partitions: [TopicPartition], options: ConsumerOptions = ConsumerOptions()) throws(KafkaClientError)
    {
        guard !partitions.isEmpty else { throw .invalid("a consumer without a group needs at least one partition") }
        try options.check()
        self.init(client.sibling(retryTimeout: options.retryTimeout), nil, Set(partitions).sorted(), options)
    }

    private init(_ client: KafkaClient, _ member: GroupMember?, _ assignment: [TopicPartition], _ options: ConsumerOptions) {
        self.client = client
        self.member = member
        self.assignment = assignment
        self.options = options
        fetcher = client.sibling(retryTimeout: options.retryTimeout)
    }

    /// By partition, the offset behind what polls have returned.
    public var positions: [TopicPartition: Int64] { readers.mapValues(\.position) }

    /// The next records, in order within each partition, as soon as there are any.
    ///
    /// - Parameter wait: for records. A rebalance, or a cluster that does not answer, can take longer.
    /// - Returns: none if the wait is over.
    /// - Throws: also when its task is cancelled. No record is skipped by an error, and it may be called again.
    public func poll(wait: Duration = .seconds(1)) async throws(KafkaClientError) -> [ConsumerRecord] {
        guard !isPolling else { throw .invalid("another task is polling this consumer: give each task its own consumer") }
        isPolling = true
        defer { isPolling = false }
        await member?.note(isPolling: true)
        do throws(KafkaClientError) {
            try await waitForRecords(until: .now + wait)
        } catch {
            await member?.note(isPolling: false)
            throw error
        }
        await member?.note(isPolling: false)
        var records: [ConsumerRecord] = []
        for partition in assignment { records += readers[partition]?.take(options.recordsMax - records.count) ?? [] }
        return records
    }

    /// Commits offsets for the group.
    ///
    /// - Parameter offsets: of the next record to be read; nil: behind all that polls have returned.
    /// - Throws: an error with ``KafkaClientError/isRebalance`` if the group has gone on: the records will come again, here or elsewhere.
    public func commit(_ offsets: [TopicPartition: Int64]? = nil) async throws(KafkaClientError) {
        let consumed = try consumedOffsets()
        let offsets = offsets ?? consumed.offsets
        for (partition, offset) in offsets.sorted(by: { $0.key < $1.key }) { try check(offset, in: partition) }
        do throws(KafkaClientError) {
            try await client.commitOffsets(offsets.mapValues { GroupOffset(offset: $0) }, as: consumed.member)
        } catch {
            if error.isRebalance, membership == consumed.member { membership = nil }
            throw error
        }
    }

    /// What ``commit(_:)`` would commit now.
    public func consumedOffsets() throws(KafkaClientError) -> ConsumedOffsets {
        if isClosed { throw Self.closedError }
        guard member != nil else { throw .invalid("a consumer without a group cannot commit offsets") }
        guard let membership else {
            throw .refused(.rebalanceInProgress, about: "the consumer", detail: "it joins the group on its next poll")
        }
        return ConsumedOffsets(offsets: positions, member: membership)
    }

    /// Has the next poll go on at an offset. In a group that holds until the next rebalance, unless it is committed.
    public func seek(_ partition: TopicPartition, to offset: Int64) throws(KafkaClientError) {
        try check(offset, in: partition)
        readers[partition] = PartitionReader(partition, at: offset)
        outOfRange.remove(partition)
        failure = nil
    }

    /// Has the next poll go on at the committed offsets, or where it began if there are none: after an aborted transaction.
    public func rewind() {
        readers = [:]
        outOfRange = []
        failure = nil
    }

    /// Leaves the group, so that others take over at once, and ends the connections. It commits nothing.
    public func close() async {
        isClosed = true
        nap?.cancel()
        for fetch in fetches.values { fetch.cancel() }
        await member?.close()
        await fetcher.closeForGood(Self.closedError)
        await client.closeForGood(Self.closedError)
    }

    private func check(_ offset: Int64, in partition: TopicPartition) throws(KafkaClientError) {
        guard readers[partition] != nil || assignment.contains(partition) else {
            throw .invalid("\(partition) is not assigned to this consumer")
        }
        guard offset >= 0 else { throw .invalid("offset \(offset) of \(partition): expected 0 or more") }
    }

    var hasRecords: Bool { readers.values.contains { !$0.ready.isEmpty } }

    private func waitForRecords(until deadline: ContinuousClock.Instant) async throws(KafkaClientError) {
        while true {
            if isClosed { throw Self.closedError }
            if Task.isCancelled { throw .invalid("cancelled") }
            try await stayInGroup()
            try await findPositions()
            if let error = failure.take() { throw error }
            if hasRecords { return }
            try await beginFetches()
            if hasRecords || ContinuousClock.now >= deadline { return }
            // Not for long: a rebalance, or a partition that has a leader again, wakes nobody.
            let end = min(deadline, .now + .milliseconds(100))
            let nap = Task { try await Task.sleep(until: end) }
            self.nap = nap
            _ = await nap.result
        }
    }

    private func stayInGroup() async throws(KafkaClientError) {
        guard let member else { return }
        if try await member.isStable(), membership != nil { return }
        (membership, assignment) = (nil, [])
        rewind()
        let (joined, partitions) = try await member.join()
        (membership, assignment) = (joined, partitions)
    }

    private func findPositions() async throws(KafkaClientError) {
        let missing = assignment.filter { readers[$0] == nil }
        if missing.isEmpty { return }
        var offsets = starts
        if let membership {
            offsets.merge(try await client.committedOffsets(of: membership.group, missing, stable: true).mapValues(\.offset)) { $1 }
        }
        let begun = try await startOffsets(of: missing.filter { offsets[$0] == nil || outOfRange.contains($0) })
        starts.merge(begun) { $1 }
        for partition in missing where readers[partition] == nil {
            guard let offset = begun[partition] ?? offsets[partition] else {
                throw .refused(.unknownTopicOrPartition, about: "partition \(partition)", detail: nil)
            }
            readers[partition] = PartitionReader(partition, at: offset)
            outOfRange.remove(partition)
        }
    }

    private func startOffsets(of partitions: [TopicPartition]) async throws(KafkaClientError) -> [TopicPartition: Int64] {
        guard let first = partitions.first else { return [:] }
        guard let start = options.start else { throw .invalid("\(first) has no committed offset: seek, or set ConsumerOptions.start") }
        let found = try await client.offsets(of: start, in: partitions, committedOnly: options.readsCommitted)
        // Where no record is as young as a time, the next one will be.
        let ends = try await client.offsets(of: .latest, in: partitions.filter { found[$0] == -1 }, committedOnly: options.readsCommitted)
        return found.merging(ends) { $1 }
    }
}
