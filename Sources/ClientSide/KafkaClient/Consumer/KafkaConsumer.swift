import KafkaProtocol

/// The positions of a group member, for ``KafkaProducer/sendOffsets(_:)``.
public struct ConsumedOffsets: Sendable {
    /// The offset of the next record to read, by partition.
    public var offsets: [TopicPartition: Int64]
    let member: Membership
    let epochs: [TopicPartition: ReadEpochs]
    let consumer: KafkaConsumer

    /// The leader epoch to commit with a partition's offset, which lets the next consumer detect a truncation.
    func leaderEpoch(of partition: TopicPartition) -> Int32? { offsets[partition].flatMap { epochs[partition]?.epoch(at: $0) } }
}

/// Consumes records, either from fixed partitions or as a member of a consumer group.
///
/// One task polls, processes the records, and commits. The assignment changes only within ``poll(wait:)``, and there is no auto-commit.
/// Close it when done.
public actor KafkaConsumer {
    static let closedError = KafkaClientError.invalid("the consumer is closed")

    /// The assigned partitions, sorted. For a group member, this is the assignment as of the last poll.
    public private(set) var assignment: [TopicPartition]

    let client: KafkaClient
    /// A separate client for fetches, because they wait on the nodes and would block other requests.
    let fetcher: KafkaClient
    let options: ConsumerOptions
    /// A reader for each partition whose position is known.
    var readers: [TopicPartition: PartitionReader] = [:]
    /// Partitions whose position was out of range.
    var outOfRange: Set<TopicPartition> = []
    /// At most one fetch per leader. Fetches outlive a poll, so that records from one node do not wait for a node that has none.
    var fetches: [BrokerAddress: Task<Void, Never>] = [:]
    /// An error from a fetch, which the next poll throws.
    var failure: KafkaClientError?
    /// The sleep of a waiting poll. It is cancelled when a fetch completes.
    var nap: Task<Void, any Error>?
    private(set) var isClosed = false
    private let member: GroupMember?
    /// The member id and generation of the current assignment; nil if the consumer has to join.
    private var membership: Membership?
    /// The start offsets of partitions without a committed offset. Looking up the latest offset a second time would skip records.
    var starts: [TopicPartition: Int64] = [:]
    /// The partitions whose records were the input of a transaction that did not commit. The next poll rewinds them.
    private var abandoned: Set<TopicPartition> = []
    private var isPolling = false
    /// When the lookup of a partition's start offset first and last failed. Used only with ``ConsumerOptions/toleratesOutages``.
    private var failedLookups: [TopicPartition: (first: ContinuousClock.Instant, last: ContinuousClock.Instant)] = [:]

    /// Creates a group member with its own connections. It joins on its first poll, and waits for topics that do not exist yet.
    public init(_ client: KafkaClient, group: String, topics: [String], options: ConsumerOptions = ConsumerOptions())
        throws(KafkaClientError)
    {
        guard !group.isEmpty, !topics.isEmpty else { throw .invalid("a group member needs a group id and at least one topic") }
        try options.check()
        let own = client.sibling(retryTimeout: options.retryTimeout)
        self.init(own, GroupMember(own, group: group, topics: Set(topics).sorted(), options: options), [], options)
    }

    /// Creates a consumer of fixed partitions, without a group.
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

    /// For each partition, the offset after the last record that a poll returned.
    public var positions: [TopicPartition: Int64] { readers.mapValues(\.position) }

    /// The positions as they would be if the last poll had not returned these records, which are its last ones in each partition.
    package func positions(before records: ArraySlice<ConsumerRecord>) -> [TopicPartition: Int64] {
        var offsets = positions
        for record in records.reversed() { offsets[record.partition] = record.offset }
        return offsets
    }

    /// The partitions that have been failing for longer than ``ConsumerOptions/retryTimeout``. They are still retried.
    package var stalled: [TopicPartition] {
        let limit = ContinuousClock.now - options.retryTimeout
        return assignment.filter { (readers[$0]?.failingSince ?? failedLookups[$0]?.first).map { $0 < limit } ?? false }
    }

    /// Returns the next records as soon as there are any, in order within each partition.
    ///
    /// - Parameter wait: how long to wait for records. The call can take longer during a rebalance, or if the cluster is unresponsive.
    /// - Returns: an empty array if the wait expires.
    /// - Throws: also if the task is cancelled. An error never skips a record, and `poll` may be called again.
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
        rewindAbandoned()
        var records: [ConsumerRecord] = []
        for partition in assignment { records += readers[partition]?.take(options.recordsMax - records.count) ?? [] }
        return records
    }

    /// Counts as a poll for ``ConsumerOptions/pollIntervalMax``, for a caller that is still busy with the last poll's records.
    ///
    /// - Returns: false if the caller should commit and poll, because the group may be rebalancing. That poll returns to the committed
    ///   offsets.
    package func keepAlive() async throws(KafkaClientError) -> Bool {
        guard let member else { return true }
        await member.note(isPolling: false)
        if try await member.isStable() { return true }
        rewindAtNextPoll()
        return false
    }

    /// Commits offsets for the group.
    ///
    /// - Parameter offsets: the offsets of the next records to read; nil for the current ``positions``.
    /// - Throws: an error with ``KafkaClientError/isRebalance`` if the group has rebalanced. The records are then delivered again, to this
    ///   member or another.
    public func commit(_ offsets: [TopicPartition: Int64]? = nil) async throws(KafkaClientError) {
        var consumed = try consumedOffsets()
        if let offsets { consumed.offsets = offsets }
        var committed: [TopicPartition: GroupOffset] = [:]
        for (partition, offset) in consumed.offsets.sorted(by: { $0.key < $1.key }) {
            try check(offset, in: partition)
            committed[partition] = GroupOffset(offset: offset, leaderEpoch: consumed.leaderEpoch(of: partition))
        }
        do throws(KafkaClientError) {
            try await client.commitOffsets(committed, as: consumed.member)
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
        return ConsumedOffsets(offsets: positions, member: membership, epochs: readers.mapValues(\.epochs), consumer: self)
    }

    /// Sets the offset at which the next poll continues. In a group, the next rebalance discards this position unless it is committed.
    public func seek(_ partition: TopicPartition, to offset: Int64) throws(KafkaClientError) {
        try check(offset, in: partition)
        readers[partition] = PartitionReader(partition, at: offset)
        outOfRange.remove(partition)
        abandoned.remove(partition)
        failure = nil
    }

    /// Returns to the committed offsets, or to the start offsets where none is committed.
    public func rewind() {
        readers = [:]
        outOfRange = []
        abandoned = []
        failure = nil
    }

    /// The positions stay until the next poll, because the program may still commit them by repeating the transaction.
    func rewindAtNextPoll() { abandoned.formUnion(readers.keys) }

    private func rewindAbandoned() {
        for partition in abandoned { readers[partition] = nil }
        abandoned = []
    }

    /// Leaves the group, so that other members take over immediately, and closes the connections. It does not commit.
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
            rewindAbandoned()
            try await findPositions()
            if let error = failure.take() { throw error }
            if hasRecords { return }
            try await beginFetches()
            if hasRecords || ContinuousClock.now >= deadline { return }
            // Sleep only briefly: neither a rebalance nor a newly elected leader wakes the poll.
            let end = min(deadline, .now + .milliseconds(100))
            let nap = Task { try await Task.sleep(until: end) }
            self.nap = nap
            _ = await nap.result
        }
    }

    private func stayInGroup() async throws(KafkaClientError) {
        guard let member else { return }
        if try await member.isStable(), membership != nil { return }
        membership = nil
        assignment = []
        rewind()
        let (joined, partitions) = try await member.join()
        membership = joined
        assignment = partitions
    }

    private func findPositions() async throws(KafkaClientError) {
        let recently = ContinuousClock.now - .milliseconds(500)
        let missing = assignment.filter { readers[$0] == nil && failedLookups[$0]?.last ?? recently <= recently }
        if missing.isEmpty { return }
        var offsets = starts.mapValues { GroupOffset(offset: $0) }
        if let membership {
            offsets.merge(try await client.committedOffsets(of: membership.group, missing, stable: true)) { $1 }
        }
        var lookup = AvailableOffsets(client, patience: .zero)
        let begun = try await startOffsets(of: missing.filter { offsets[$0] == nil || outOfRange.contains($0) }, &lookup)
        for partition in missing {
            failedLookups[partition] = lookup.unavailable[partition] == nil ? nil : (failedLookups[partition]?.first ?? .now, .now)
        }
        starts.merge(begun) { $1 }
        for partition in missing where readers[partition] == nil && failedLookups[partition] == nil {
            guard let start = begun[partition].map({ GroupOffset(offset: $0) }) ?? offsets[partition] else {
                throw .refused(.unknownTopicOrPartition, about: "partition \(partition)", detail: nil)
            }
            readers[partition] = PartitionReader(partition, at: start.offset, epoch: start.leaderEpoch)
            outOfRange.remove(partition)
        }
    }

    private func startOffsets(of partitions: [TopicPartition], _ lookup: inout AvailableOffsets) async throws(KafkaClientError)
        -> [TopicPartition: Int64]
    {
        guard let first = partitions.first else { return [:] }
        guard let start = options.start else { throw .invalid("\(first) has no committed offset: seek, or set ConsumerOptions.start") }
        var found: [TopicPartition: Int64] = [:]
        var open = partitions
        // If no record has the timestamp or a later one, start at the end of the log.
        for spec in [start, .latest] {
            if options.toleratesOutages {
                found.merge(try await lookup.offsets(of: spec, in: open, committedOnly: options.readsCommitted)) { $1 }
            } else {
                found.merge(try await client.offsets(of: spec, in: open, committedOnly: options.readsCommitted)) { $1 }
            }
            open = open.filter { found[$0] == -1 }
        }
        return found.filter { $0.value >= 0 }
    }
}
