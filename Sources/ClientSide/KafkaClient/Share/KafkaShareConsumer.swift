import KafkaMessages
import KafkaProtocol

/// The settings of a share consumer. The start offset, the isolation level and the lock's duration are settings of the group.
public struct ShareConsumerOptions: Sendable {
    /// How many records to acquire from one node at a time. The node may round this up to the end of a batch.
    public var recordsMax: Int32 = 500
    /// The maximum bytes per fetch from one node. The first batch is returned even if it is larger.
    public var fetchBytesMax: Int32 = 16 << 20
    /// How long failing requests are retried before a poll throws.
    public var retryTimeout: Duration = .seconds(120)

    public init() {}
}

/// A worker of a share group (KIP-932). The group's workers divide the records among themselves, and acknowledge each one.
///
/// One task polls, and any task may acknowledge. Nothing is acknowledged implicitly: any other record is delivered again when its lock
/// expires or the consumer is closed. Close it when done.
public actor KafkaShareConsumer {
    /// The assigned partitions as of the last poll, sorted. Other members may have them too.
    public private(set) var assignment: [TopicPartition] = []
    /// How long the consumer may hold a record without renewing it; nil before the first fetch.
    public private(set) var lockDuration: Duration?
    /// Until when a quota holds back further records, because of those that have arrived.
    package private(set) var throttledUntil = ContinuousClock.now

    private let client: KafkaClient
    /// A separate client for the sessions, because fetches wait on the nodes and would block other requests.
    private let fetcher: KafkaClient
    private let member: ShareGroupMember
    private let options: ShareConsumerOptions
    private var assigned: [TopicIDPartition] = []
    private var topicNames: [KafkaUUID: String] = [:]
    private var leaders: [BrokerAddress: Set<TopicIDPartition>] = [:]
    /// When to look up the leaders again; nil while they are believed to be right.
    private var lookupAt: ContinuousClock.Instant?
    private var sessions: [LeaderSession] = []
    private var sessionCount = 0
    private var ready: [ShareRecord] = []
    /// An error that the next poll throws.
    private var failure: KafkaClientError?
    /// When fetches began to fail; nil if one has succeeded since.
    private var failingSince: ContinuousClock.Instant?
    /// The first acknowledgement that has failed since the last commit.
    private var acknowledgementFailure: KafkaClientError?
    /// The sleep of a waiting poll. It is cancelled when a request completes.
    private var nap: Task<Void, any Error>?
    private var isPolling = false
    private var isClosed = false

    /// Creates a member with its own connections. It joins on its first poll, and waits for topics that do not exist yet.
    public init(_ client: KafkaClient, group: String, topics: [String], options: ShareConsumerOptions = ShareConsumerOptions())
        throws(KafkaClientError)
    {
        guard !group.isEmpty, !topics.isEmpty else { throw .invalid("a share consumer needs a group id and at least one topic") }
        guard options.recordsMax > 0, options.fetchBytesMax > 0 else { throw .invalid("recordsMax and fetchBytesMax must be above 0") }
        let own = client.sibling(retryTimeout: options.retryTimeout, requestTimeout: client.options.connectTimeout)
        self.client = own
        self.options = options
        fetcher = client.sibling(retryTimeout: options.retryTimeout)
        member = ShareGroupMember(own, group: group, topics: Set(topics).sorted())
    }

    /// Sends the acknowledgements so far, and returns the next records as soon as there are any.
    ///
    /// - Parameters:
    ///   - wait: how long to wait for records. The call can take longer if the cluster is unresponsive.
    ///   - limit: acquire no more records than this, from one node at a time (KIP-1206). Use it if records take long to process.
    /// - Returns: an empty array if the wait expires.
    /// - Throws: also if the task is cancelled. `poll` may be called again.
    public func poll(wait: Duration = .seconds(1), limit: Int? = nil) async throws(KafkaClientError) -> [ShareRecord] {
        guard !isPolling else { throw .invalid("another task is polling this consumer: give each task its own consumer") }
        guard limit ?? 1 > 0 else { throw .invalid("the limit of a poll must be above 0") }
        isPolling = true
        defer { isPolling = false }
        let deadline = ContinuousClock.now + wait
        while true {
            if Task.isCancelled { throw .invalid("cancelled") }
            if !isClosed { try await findLeaders() }
            if isClosed { throw KafkaConsumer.closedError }
            if ready.isEmpty, let error = failure.take() { throw error }
            if ready.isEmpty { beginFetches(limit: limit) }
            for session in sessions where !session.unsent.isEmpty { beginAcknowledging(in: session) }
            if !ready.isEmpty || .now >= deadline { break }
            // Sleep only briefly: neither a new assignment nor the end of a pause wakes the poll.
            let end = min(deadline, .now + .milliseconds(assigned.isEmpty || lookupAt != nil ? 20 : 200))
            let nap = Task { try await Task.sleep(until: end) }
            self.nap = nap
            _ = await nap.result
        }
        let count = min(limit ?? .max, ready.count)
        defer { ready = Array(ready[count...]) }
        return count == ready.count ? ready : Array(ready[..<count])
    }

    /// Notes the outcome of a record that this consumer has polled. The next poll, commit or close sends it.
    public func acknowledge(_ record: ShareRecord, as type: AcknowledgeType = .accept) { acknowledge([record], as: type) }

    /// The same for several records.
    public func acknowledge(_ records: [ShareRecord], as type: AcknowledgeType = .accept) {
        var rest = records[...]
        while let first = rest.first {
            let alike = rest.prefix { $0.session == first.session && $0.place == first.place }
            rest.removeFirst(alike.count)
            guard let session = sessions.first(where: { $0.number == first.session }) else {
                noteAcknowledgement(.shareSessionNotFound, "the session has ended, so the records are delivered again", of: first.place)
                continue
            }
            session.unsent[first.place, default: []] += alike.map {
                AcknowledgedRun(first: $0.record.offset, last: $0.record.offset, type: type)
            }
        }
    }

    /// Sends the acknowledgements so far, and waits until the cluster has stored them.
    ///
    /// - Throws: if any acknowledgement since the last commit has failed, for example because a lock expired or a leader changed. Those
    ///   records may be delivered again. The consumer remains usable.
    public func commit() async throws(KafkaClientError) {
        for session in sessions where !session.unsent.isEmpty { beginAcknowledging(in: session) }
        for session in sessions {
            // Unsent acknowledgements go with the request after the one in flight.
            if !session.unsent.isEmpty { await session.inFlight?.task.value }
            if !session.unsent.isEmpty { beginAcknowledging(in: session) }
            if let request = session.inFlight, request.acknowledges { await request.task.value }
        }
        if let error = acknowledgementFailure.take() { throw error }
    }

    /// Sends the acknowledgements so far, releases all other records, and leaves the group. Commit first to learn of failures.
    public func close() async {
        guard !isClosed else { return }
        isClosed = true
        nap?.cancel()
        // The task of the caller may be cancelled.
        await Task {
            for session in sessions where !session.isOverdue {
                while let request = session.inFlight { await request.task.value }
                if session.isOpen, sessions.contains(where: { $0 === session }) { beginAcknowledging(in: session, closing: true) }
                await session.inFlight?.task.value
            }
            await member.leave()
        }.value
        sessions = []
        ready = []
        await fetcher.closeForGood(KafkaConsumer.closedError)
        await client.closeForGood(KafkaConsumer.closedError)
    }

    /// Waits until the member has partitions, and acquires nothing.
    package func join() async throws(KafkaClientError) {
        let deadline = ContinuousClock.now + options.retryTimeout
        while assignment.isEmpty {
            guard .now < deadline else { throw .invalid("share group \(member.group) has assigned no partitions in time") }
            try await findLeaders()
            if let error = failure.take() { throw error }
            if assignment.isEmpty { try await client.pause(.milliseconds(50)) }
        }
    }

    // MARK: - Leaders

    private func findLeaders() async throws(KafkaClientError) {
        let latest = try await member.assignment()
        if latest != assigned {
            assigned = latest
            lookupAt = .now
        }
        if sessions.contains(where: { $0.isOverdue && leaders[$0.address] != nil }) { doubtLeaders() }
        guard let due = lookupAt, due <= .now else { return }
        lookupAt = nil
        let view: ClusterView
        do throws(KafkaClientError) { view = try await client.cluster(topics: member.topics) } catch { return note(error) }
        let wanted = Set(assigned)
        leaders = [:]
        assignment = []
        for topic in view.topics {
            topicNames[topic.id] = topic.name
            for partition in topic.partitions {
                let place = TopicIDPartition(topic: topic.id, index: partition.index)
                guard wanted.contains(place) else { continue }
                assignment.append(TopicPartition(topic.name, partition.index))
                if let leader = view.broker(partition.leader) { leaders[leader.address, default: []].insert(place) }
            }
        }
        if leaders.values.reduce(0, { $0 + $1.count }) < wanted.count {
            note(.refused(.leaderNotAvailable, about: "a partition of share group \(member.group)", detail: nil))
        }
    }

    private func doubtLeaders() { lookupAt = lookupAt ?? .now + client.options.retryBackoff / 2 }

    private func note(_ error: KafkaClientError) {
        doubtLeaders()
        let since = failingSince ?? .now
        if error.isRetriable, .now - since < options.retryTimeout { return failingSince = since }
        failure = failure ?? error
        failingSince = nil
    }

    private func partition(_ place: TopicIDPartition) -> TopicPartition {
        TopicPartition(topicNames[place.topic] ?? "\(place.topic)", place.index)
    }

    // MARK: - Requests

    private func beginFetches(limit: Int?) {
        for address in leaders.keys where !sessions.contains(where: { $0.address == address }) { openSession(at: address) }
        for session in sessions.sorted(by: { $0.lastFetch < $1.lastFetch }) where session.inFlight == nil && session.pausedUntil <= .now {
            if limit != nil, sessions.contains(where: { $0.inFlight != nil && !$0.isOverdue }) { return }
            guard let wanted = leaders[session.address], !session.hasRenewals, wanted.isSuperset(of: session.unsent.keys) else { continue }
            let acknowledges = !session.unsent.isEmpty
            let recordsMax = min(options.recordsMax, Int32(clamping: limit ?? .max))
            var request = session.fetchRequest(for: wanted)
            request.maxRecords = recordsMax
            request.batchSize = recordsMax
            request.shareAcquireMode = limit == nil ? 0 : 1
            // Nodes that take turns must not keep each other waiting.
            request.maxWaitMs = limit != nil && leaders.count > 1 ? 50 : 500
            request.minBytes = 1
            request.maxBytes = options.fetchBytesMax
            let task = Task { [request] in
                if let response = await send(request, in: session, error: { ($0.errorCode, $0.errorMessage) }) {
                    take(response, in: session)
                }
            }
            session.inFlight = LeaderSession.InFlight(task: task, acknowledges: acknowledges)
        }
    }

    private func openSession(at address: BrokerAddress) {
        sessionCount += 1
        sessions.append(LeaderSession(sessionCount, at: address, of: member))
    }

    private func beginAcknowledging(in session: LeaderSession, closing: Bool = false) {
        guard session.inFlight == nil else { return }
        let request = session.acknowledgeRequest(closing: closing)
        let task = Task {
            for topic in await send(request, in: session, error: { ($0.errorCode, $0.errorMessage) })?.topics ?? [] {
                for data in topic.partitions {
                    noteAcknowledgement(
                        data.errorCode, data.errorMessage, of: TopicIDPartition(topic: topic.topicId, index: data.partitionIndex))
                }
            }
        }
        session.inFlight = LeaderSession.InFlight(task: task, acknowledges: true)
    }

    /// - Returns: nil if the request has failed. That ends the session, and the node releases its records.
    private func send<Request: RequestMessage>(
        _ request: Request, in session: LeaderSession, error status: (Request.Response) -> (ErrorCode, String?)
    ) async -> Request.Response? {
        defer {
            session.inFlight = nil
            nap?.cancel()
        }
        let address = session.address
        do throws(KafkaClientError) {
            let timeout = fetcher.options.requestTimeout + .milliseconds(500)
            let response = try await fetcher.send(request, over: try await fetcher.open(address), newest: nil, timeout: timeout)
            let (code, message) = status(response)
            try KafkaClient.check(code, "share group \(member.group) at \(address)", message)
            return response
        } catch {
            if session.inFlight?.acknowledges == true || !session.unsent.isEmpty {
                acknowledgementFailure = acknowledgementFailure ?? error
            }
            session.unsent = [:]
            sessions.removeAll { $0 === session }
            ready.removeAll { $0.session == session.number }
            if leaders[address] != nil {
                openSession(at: address)
                sessions.last?.pausedUntil = .now + client.options.retryBackoff
            }
            note(error)
            return nil
        }
    }

    private func take(_ response: ShareFetchResponse, in session: LeaderSession) {
        if response.acquisitionLockTimeoutMs > 0 { lockDuration = .milliseconds(response.acquisitionLockTimeoutMs) }
        var problem: KafkaClientError? = nil
        var hasRecords: Bool = false
        for topic in response.topics {
            for data in topic.partitions {
                let place = TopicIDPartition(topic: topic.topicId, index: data.partitionIndex)
                noteAcknowledgement(data.acknowledgeErrorCode, data.acknowledgeErrorMessage, of: place)
                if !data.errorCode.isNone, problem?.isRetriable != false {
                    // UNKNOWN_SERVER_ERROR means that the group has no state in the partition. The coordinator creates it again.
                    let code = data.errorCode == .unknownServerError ? .leaderNotAvailable : data.errorCode
                    problem = .refused(code, about: "partition \(partition(place))", detail: data.errorMessage)
                }
                let acquired = AcquiredBatches(data, of: partition(place), at: place, session: session.number)
                if ready.isEmpty { ready = acquired.records } else { ready += acquired.records }
                if !acquired.skipped.isEmpty { session.unsent[place, default: []] += acquired.skipped }
                failure = failure ?? acquired.failure
                hasRecords = hasRecords || !acquired.records.isEmpty
            }
        }
        let isProgress = problem == nil || hasRecords
        if isProgress { failingSince = nil }
        if let problem { note(problem) }
        if hasRecords { throttledUntil = max(throttledUntil, .now + .milliseconds(response.throttleTimeMs)) }
        session.pausedUntil = .now + max(.milliseconds(response.throttleTimeMs), isProgress ? .zero : client.options.retryBackoff)
    }

    private func noteAcknowledgement(_ code: ErrorCode, _ message: String?, of place: TopicIDPartition) {
        guard !code.isNone, acknowledgementFailure == nil else { return }
        acknowledgementFailure = .refused(code, about: "acknowledging records of \(partition(place))", detail: message)
    }
}
