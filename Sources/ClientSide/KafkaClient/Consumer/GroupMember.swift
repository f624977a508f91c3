import KafkaMessages
import KafkaProtocol

/// The identity under which offsets are committed. A committer outside the group has no member id and no generation.
struct Membership: Hashable, Sendable {
    var group: String
    var id = ""
    var generation: Int32 = -1
}

/// A group member that uses the classic protocol with eager rebalancing. It sends heartbeats in the background, but joins only when `join`
/// is called, so that partitions are not revoked while the application processes their records.
actor GroupMember {
    private enum State {
        case outside
        case joining
        case stable
        /// A rebalance has begun. Heartbeats continue until the member rejoins.
        case awaited
        /// A heartbeat failed with a fatal error, which the next poll throws.
        case refused(KafkaClientError)
        case closed
    }

    private let client: KafkaClient
    private let topics: [String]
    private let options: ConsumerOptions
    private var membership: Membership
    private var state = State.outside
    private var heartbeats: Task<Void, Never>?
    /// Nil during a poll.
    private var idleSince: ContinuousClock.Instant?
    private var lastHeard = ContinuousClock.now
    /// Set only on the group leader: the partition count of each topic that it assigned, and when it last checked the counts.
    private var shared: (counts: [String: Int], checked: ContinuousClock.Instant)?

    init(_ client: KafkaClient, group: String, topics: [String], options: ConsumerOptions) {
        self.client = client
        self.topics = topics
        self.options = options
        membership = Membership(group: group)
    }

    private var about: String { CoordinatorKind.group.about(membership.group) }
    private var coordinator: KafkaClient.Target { .coordinator(membership.group) }

    func note(isPolling: Bool) { idleSince = isPolling ? nil : .now }

    /// Whether the assignment from the last join is still valid.
    func isStable() async throws(KafkaClientError) -> Bool {
        if case .refused(let error) = state {
            state = .outside
            throw error
        }
        if let (counts, checked) = shared, ContinuousClock.now - checked > options.metadataAgeMax {
            guard try await client.partitionCounts(of: counts.keys.sorted()) == counts else { return false }
            shared?.checked = .now
        }
        guard case .stable = state else { return false }
        return ContinuousClock.now - lastHeard < options.sessionTimeout
    }

    /// Joins the group, and waits for its next generation.
    func join() async throws(KafkaClientError) -> (Membership, [TopicPartition]) {
        heartbeats?.cancel()
        try change(to: .joining)
        // Detect an unreachable cluster or an unauthorized topic before triggering a rebalance.
        _ = try await client.partitionCounts(of: topics)
        var failingSince: ContinuousClock.Instant?
        while true {
            try change(to: .joining)
            do throws(KafkaClientError) {
                let partitions = try await joinOnce()
                try change(to: .stable)
                lastHeard = .now
                // Capture weakly, so that a consumer that is released without being closed does not keep its partitions.
                heartbeats = Task { [weak self] in while await self?.beat() ?? false {} }
                return (membership, partitions)
            } catch {
                if error.code == .unknownMemberId { membership.id = "" }
                let since = failingSince ?? .now
                failingSince = error.isRebalance ? nil : since
                guard error.isRebalance || (error.isRetriable && ContinuousClock.now - since < options.retryTimeout) else { throw error }
                await client.doubtView()
                try await client.pause(client.options.retryBackoff)
            }
        }
    }

    /// Leaves the group permanently.
    func close() async {
        let former = state
        state = .closed
        heartbeats?.cancel()
        // Close the connection first: LeaveGroup would be queued after the pending JoinGroup.
        if case .joining = former { await client.close() }
        await leave()
    }

    private func change(to next: State) throws(KafkaClientError) {
        if case .closed = state { throw KafkaConsumer.closedError }
        state = next
    }

    private func joinOnce() async throws(KafkaClientError) -> [TopicPartition] {
        var request = JoinGroupRequest()
        request.groupId = membership.group
        request.memberId = membership.id
        request.protocolType = "consumer"
        request.sessionTimeoutMs = Int32(clamping: options.sessionTimeout.wholeMilliseconds)
        request.rebalanceTimeoutMs = Int32(clamping: options.pollIntervalMax.wholeMilliseconds)
        do throws(ProtocolError) {
            let subscription = try ConsumerProtocol.subscription(to: topics)
            request.protocols = options.assignors.map { assignor in
                .with {
                    $0.name = assignor.rawValue
                    $0.metadata = subscription
                }
            }
        } catch {
            throw .unwritable(.joinGroup, error)
        }
        let patience = options.pollIntervalMax + client.options.requestTimeout
        var joined = try await client.sendUntilCancelled(request, to: coordinator, timeout: patience)
        if joined.errorCode == .memberIdRequired {
            membership.id = joined.memberId
            request.memberId = joined.memberId
            joined = try await client.sendUntilCancelled(request, to: coordinator, timeout: patience)
        }
        try KafkaClient.check(joined.errorCode, about, nil)
        membership.id = joined.memberId
        membership.generation = joined.generationId
        var sync = SyncGroupRequest()
        sync.groupId = membership.group
        sync.memberId = membership.id
        sync.generationId = membership.generation
        sync.protocolType = request.protocolType
        sync.protocolName = joined.protocolName
        shared = nil
        if joined.leader == joined.memberId { sync.assignments = try await assignments(for: joined) }
        let synced = try await client.sendUntilCancelled(sync, to: coordinator)
        try KafkaClient.check(synced.errorCode, about, nil)
        guard let partitions = ConsumerProtocol.partitions(in: synced.assignment) else {
            throw .invalid("\(about): cannot decode the assignment from its leader \(joined.leader)")
        }
        return partitions
    }

    private func assignments(for joined: JoinGroupResponse) async throws(KafkaClientError) -> [SyncGroupRequest.SyncGroupRequestAssignment]
    {
        guard let assignor = joined.protocolName.flatMap(PartitionAssignor.init) else {
            throw .invalid("\(about) has chosen the assignor '\(joined.protocolName ?? "")', which this member did not offer")
        }
        var subscriptions: [String: Set<String>] = [:]
        for member in joined.members {
            guard let topics = ConsumerProtocol.topics(in: member.metadata) else {
                throw .invalid("\(about): cannot decode the subscription of member \(member.memberId)")
            }
            subscriptions[member.memberId] = Set(topics)
        }
        let counts = try await client.partitionCounts(of: Set(subscriptions.values.joined()).sorted())
        shared = (counts, .now)
        var assignments: [SyncGroupRequest.SyncGroupRequestAssignment] = []
        do throws(ProtocolError) {
            for (member, partitions) in assignor.assign(subscriptions, counts).sorted(by: { $0.key < $1.key }) {
                let bytes = try ConsumerProtocol.assignment(of: partitions)
                assignments.append(
                    .with {
                        $0.memberId = member
                        $0.assignment = bytes
                    })
            }
        } catch {
            throw .unwritable(.syncGroup, error)
        }
        return assignments
    }

    /// Waits for the heartbeat interval, and sends a heartbeat. If the task is cancelled, this changes nothing, because the state then
    /// belongs to another generation.
    ///
    /// - Returns: whether to continue sending heartbeats.
    private func beat() async -> Bool {
        do throws(KafkaClientError) {
            try await client.pause(options.heartbeatInterval)
            if Task.isCancelled { return false }
            if let idleSince, ContinuousClock.now - idleSince > options.pollIntervalMax {
                state = .outside
                await leave()
                return false
            }
            var request = HeartbeatRequest()
            request.groupId = membership.group
            request.memberId = membership.id
            request.generationId = membership.generation
            // If the coordinator is unresponsive, time out early enough to find the new one before the session expires.
            let timeout = min(client.options.requestTimeout, options.sessionTimeout / 3)
            try KafkaClient.check(try await client.send(request, to: coordinator, timeout: timeout).errorCode, about, nil)
            lastHeard = .now
        } catch {
            if Task.isCancelled { return false }
            if error.code == .rebalanceInProgress {
                state = .awaited
            } else if error.isRetriable {
                await client.doubtView()
            } else {
                state = error.isRebalance ? .outside : .refused(error)
                return false
            }
        }
        return true
    }

    private func leave() async {
        let id = membership.id
        if id.isEmpty { return }
        membership.id = ""
        var request = LeaveGroupRequest()
        request.groupId = membership.group
        request.memberId = id
        request.members = [.with { $0.memberId = id }]
        // Try twice, because the coordinator may have moved. If both attempts fail, the session timeout removes the member.
        for _ in 0..<2 {
            do throws(KafkaClientError) {
                let response = try await client.send(request, to: coordinator, timeout: client.options.connectTimeout)
                return try KafkaClient.check(response.errorCode, about, nil)
            } catch {
                await client.doubtView()
            }
        }
    }
}
