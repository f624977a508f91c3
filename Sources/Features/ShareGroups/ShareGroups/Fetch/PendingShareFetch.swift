import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import ShareDelivery

/// Takes a ShareFetch request from its acknowledgements to its response. Confined to the connection's core.
///
/// Partitions are identified by their position in the session. They take turns to be tried first, so that none starves the others.
final class PendingShareFetch: LongPoll {
    private enum State {
        case acknowledging
        case awaitingBacklog(ShareBacklogWait)
        case tryingFirst(position: Int)
        case tryingAll
        /// The claim is closed. Records that were acquired before are still on their way.
        case collecting(grants: Int)
        case done
    }

    /// How long a partition that reads from a slow source may hold up the others.
    private static let patience: Duration = .milliseconds(100)
    /// Delays an error that the client would meet again at once.
    private static let errorPause: Duration = .milliseconds(50)
    /// Keeps a paused member that goes on fetching from doing so in a tight loop.
    private static let interruptPause: Duration = .milliseconds(5)
    static let sessionLimitPause: Duration = .seconds(1)

    private let exchange: ShareExchange
    private unowned let shares: ShareRequests
    private let claim: ShareClaim
    private let partitions: [SharedPartition]
    private let idle: IdleSharePartitions?
    private var builder: ShareResponseBuilder
    private var state = State.acknowledging
    private var deadline: Instant
    /// The request's `MinBytes`, and how long it waits for them; nil if any record will do.
    private var wantedBacklog: (bytes: Int, until: Instant)?
    private var patienceEnd = Instant.origin
    private var timer: (id: Timers.ID, at: Instant)?
    /// Partitions of this core report while they are being asked.
    private var isAsking = false

    private var hasAcknowledgements = false
    private var confirmed: Set<SharedPartition> = []
    /// The partitions that have been asked, and have not said whether they have records.
    private var silent: Set<Int> = []
    /// With `idle`: the partitions that have been asked.
    private var visited: Set<Int> = []
    /// The other nodes that have a request of this fetch, once for each.
    private var asked: [NodeID] = []
    private var grantsReceived = 0
    private var acquired: [Int: Acquisition] = [:]
    private var failures: [Int: ShareFailure] = [:]

    init(_ message: ShareFetchRequest, _ exchange: ShareExchange, _ shares: ShareRequests) {
        self.exchange = exchange
        self.shares = shares
        builder = ShareResponseBuilder(exchange, shares)
        partitions = exchange.epoch == ShareSessions.finalEpoch || message.isRenewAck ? [] : exchange.session.partitions
        deadline = shares.runtime.now + .milliseconds(partitions.isEmpty || message.maxRecords == 0 ? 0 : max(0, message.maxWaitMs))
        let connection = exchange.request.connection
        if message.minBytes > 1, !partitions.isEmpty, message.maxRecords != 0 || connection.isForwarded {
            wantedBacklog = (Int(message.minBytes), shares.runtime.now + .milliseconds(max(0, message.maxWaitMs)))
        }
        var bytes = min(Int(max(0, message.maxBytes)), shares.quotas.fetchBytesMax(for: exchange.request))
        if connection.isForwarded { bytes = min(bytes, shares.localNode.limits.forwarding.fetchBytesMax) }
        var allowance = FetchAllowance(
            records: Int(message.maxRecords), bytes: connection.coreConnections.responsesAreFull ? 0 : bytes,
            isStrict: message.shareAcquireMode == 1, rangeSize: message.batchSize > 0 ? Int(message.batchSize) : .max)
        // A client that sees only one broker has no responses to join.
        let metadata = shares.cluster.metadata
        allowance.reservesLastDelivery = metadata.nodes.count > 1 && connection.forwarding == nil && !connection.isForwarded
        let number = shares.nextFetchNumber()
        let idle = partitions.isEmpty ? nil : shares.idlePartitions(for: number, in: exchange)
        self.idle = idle
        claim = ShareClaim(
            group: exchange.group, holder: exchange.holder, home: (shares.runtime.index, number), session: idle?.address,
            allowance: allowance)
    }

    private var request: Request { exchange.request }
    private var active: [Int] { idle?.active ?? Array(partitions.indices) }

    func start(acknowledging parts: [PartitionAcknowledgements]) {
        hasAcknowledgements = !parts.isEmpty
        request.connection.fetches.noteFetch()
        shares.fetches[claim.home.fetch] = self
        shares.fetchWaits.addLongPoll(self, on: request.connection.id)
        shares.acknowledge(parts, in: exchange) { [self] results in
            guard case .acknowledging = state else { return }
            for (part, failure) in zip(parts, results) {
                builder.setAcknowledged(part.partition, failure)
                if failure == nil { confirmed.insert(part.partition) }
            }
            awaitBacklog()
        }
    }

    private func awaitBacklog() {
        guard let (bytes, end) = wantedBacklog, !request.connection.fetches.isMetadataRefreshDue else { return askFirst() }
        let wait = ShareBacklogWait(for: bytes, in: partitions, until: end, exchange, shares) { [weak self] in
            if let self, case .awaitingBacklog = state { askFirst() }
        }
        state = .awaitingBacklog(wait)
        wait.poll()
    }

    private func askFirst() {
        let active = active
        guard active.count > 1 else {
            state = .tryingAll
            return ask(active)
        }
        let first = active[(exchange.session.fetches - 1) % active.count]
        state = .tryingFirst(position: first)
        ask([first])
    }

    /// A partition is no longer idle. In earlier states the fetch has yet to look for the active ones.
    func askWoken(_ position: Int) {
        if case .tryingAll = state, !visited.contains(position) { ask([position]) }
    }

    func endLongPoll() {
        deadline = min(deadline, shares.runtime.now)
        wantedBacklog = nil
        if case .awaitingBacklog(let wait) = state { wait.end() } else { advance() }
    }

    func abandon() {
        if case .done = state { return }
        // The channels close with the connection.
        state = .collecting(grants: claim.close())
        asked = []
        advance()
    }

    // MARK: - Asking the partitions

    private func ask(_ positions: [Int]) {
        defer { advance() }
        guard let allowance = claim.allowance else { return }
        isAsking = true
        patienceEnd = shares.runtime.now + Self.patience
        if idle != nil { visited.formUnion(positions) }
        var byNode: [NodeID: [Int]] = [:]
        for position in positions {
            let partition = partitions[position]
            switch shares.server(of: partition, for: request) {
            case .nobody(let failure): fail(position, with: failure)
            case _ where shares.isHeld(partition, for: exchange.group): break
            case .remote(let node): byNode[node, default: []].append(position)
            case .local(let id):
                silent.insert(position)
                shares.leaders.post(to: shares.localNode.owner(of: id)) { [claim, isConfirmed = confirmed.contains(partition)] in
                    $0.add(claim, to: id, position: position, isConfirmed: isConfirmed)
                }
            }
        }
        for (node, positions) in byNode.sorted(by: { $0.key < $1.key }) { forward(positions, to: node, within: allowance) }
        isAsking = false
    }

    private func forward(_ positions: [Int], to node: NodeID, within allowance: FetchAllowance) {
        var wait = acquired.isEmpty ? max(.zero, deadline - shares.runtime.now) : .zero
        if case .tryingFirst = state { wait = .zero }
        if wait == .zero { silent.formUnion(positions) }
        asked.append(node)
        ShareForwarder(exchange: exchange, node: node).fetch(positions.map { partitions[$0] }, within: allowance, wait: wait) {
            [self, wait] results in
            guard let place = asked.firstIndex(of: node) else { return }
            asked.remove(at: place)
            for (position, result) in zip(positions, results) {
                silent.remove(position)
                switch result {
                case .failure(let failure): fail(position, with: failure)
                case .success(var taken):
                    giveBack(taken.keep(claim.charge(taken, isAlone: isLastDelivery(taken))), at: position)
                    keep(taken, at: position)
                }
            }
            // Nothing waits at that node any more.
            if wait > .zero { deadline = min(deadline, shares.runtime.now + retryDelay(at: positions[0])) }
            advance()
        }
    }

    private func isLastDelivery(_ taken: Acquisition) -> Bool {
        guard taken.recordCount == 1 else { return false }
        return taken.ranges[0].deliveryCount >= ShareDeliverySettings.deliveryCountLimit(of: exchange.group, in: shares.cluster)
    }

    func receive(_ report: ShareClaim.Report, at position: Int) {
        silent.remove(position)
        switch report {
        case .waiting: break
        case .interrupted: deadline = min(deadline, shares.runtime.now + Self.interruptPause)
        case .failed(let failure): fail(position, with: failure)
        case .granted(let taken):
            grantsReceived += 1
            if let taken { keep(taken, at: position) } else { fail(position, with: .notLeader) }
        }
        advance()
    }

    private func keep(_ taken: Acquisition, at position: Int) {
        guard !taken.ranges.isEmpty else { return }
        // A partition responds twice if its leader has changed.
        if acquired[position] == nil { acquired[position] = taken } else { giveBack(taken.ranges.map(\.offsets), at: position) }
    }

    private func fail(_ position: Int, with failure: ShareFailure) {
        failures[position] = failure
        let hasMoved = failure.code == .notLeaderOrFollower && shares.leaderHint(for: partitions[position], to: request) != nil
        deadline = min(deadline, shares.runtime.now + (hasMoved || request.connection.isForwarded ? .zero : retryDelay(at: position)))
    }

    private func isAtSessionLimit(_ position: Int) -> Bool { failures[position]?.code == .shareSessionLimitReached }
    private func retryDelay(at position: Int) -> Duration { isAtSessionLimit(position) ? Self.sessionLimitPause : Self.errorPause }

    /// Frees records that the client will not get. If that fails, their locks expire.
    private func giveBack(_ ranges: [Range<Int64>], at position: Int) {
        guard !ranges.isEmpty else { return }
        let records = ranges.map { RecordAcknowledgement($0, .undelivered) }
        shares.acknowledge([PartitionAcknowledgements(partition: partitions[position], records: records)], in: exchange) { _ in }
    }

    // MARK: - Deciding

    private func advance() {
        guard !isAsking else { return }
        let now = shares.runtime.now
        let awaitsPartitions = !silent.isEmpty && now < patienceEnd
        switch state {
        case .acknowledging, .awaitingBacklog, .done: break
        case .tryingFirst(let first):
            guard !awaitsPartitions else { return wake(at: patienceEnd) }
            state = .tryingAll
            let active = active
            var rest = active.filter { $0 > first } + active.filter { $0 < first }
            // Another node has not kept the first request.
            if acquired.isEmpty, failures.isEmpty, case .remote = shares.server(of: partitions[first], for: request) { rest.append(first) }
            ask(rest)
        case .tryingAll:
            if awaitsPartitions, acquired.isEmpty || claim.allowance != nil { return wake(at: patienceEnd) }
            if acquired.isEmpty, now < deadline, !request.connection.fetches.isMetadataRefreshDue { return wake(at: deadline) }
            state = .collecting(grants: claim.close())
            for node in asked { ShareForwarder(exchange: exchange, node: node).interrupt() }
            advance()
        case .collecting(let grants): if grantsReceived == grants, asked.isEmpty { respond() }
        }
    }

    private func wake(at time: Instant) {
        guard timer?.at != time else { return }
        if let timer { shares.runtime.cancelTimer(timer.id) }
        let id = shares.runtime.setTimer(at: time) { [weak self] in
            self?.timer = nil
            self?.advance()
        }
        timer = (id, time)
    }

    private func respond() {
        state = .done
        if let timer { shares.runtime.cancelTimer(timer.id) }
        shares.fetches[claim.home.fetch] = nil
        let connection = request.connection
        shares.fetchWaits.removeLongPoll(self, on: connection.id)
        // A client library does not half-close, so one that has hung up is gone, and must not be charged a delivery.
        guard connection.isAwaited || connection.isOpen && !connection.isOfLibrary else {
            for (position, taken) in acquired.sorted(by: { $0.key < $1.key }) { giveBack(taken.ranges.map(\.offsets), at: position) }
            return connection.close(.peer)
        }
        // An error of the whole request ends the client's session, so it is sent only if no leader serves that session.
        if acquired.isEmpty, !hasAcknowledgements, let failure = failures[0], partitions.indices.allSatisfy({ isAtSessionLimit($0) }) {
            return request.respond(ShareFetchHandler.failure(failure))
        }
        if connection.fetches.isMetadataRefreshDue, let idle = partitions.indices.first(where: { acquired[$0] == nil }) {
            // Another node has become unresponsive, and only an error makes the client look for the new leaders.
            failures[idle] = failures[idle] ?? .notLeader
            connection.fetches.noteMetadataRefreshSent()
        }
        var lacksLeader = false
        if exchange.epoch == ShareSessions.initialEpoch { for partition in partitions { builder.list(partition) } }
        for position in Set(acquired.keys).union(failures.keys).sorted() {
            let partition = partitions[position]
            if let taken = acquired[position] {
                // ACLs may have changed during the wait. The locks then expire.
                if case .nobody(let failure) = shares.server(of: partition, for: request) {
                    builder.setFailed(partition, failure)
                } else {
                    builder.setAcquired(partition, taken)
                }
            } else if isAtSessionLimit(position) {
                // The Java client throws if a partition has SHARE_SESSION_LIMIT_REACHED. With this code it warns and retries.
                builder.setFailed(partition, ShareFailure(.unknownServerError, failures[position]?.message))
            } else if let failure = failures[position] {
                // The client of a single-address listener has no other broker to turn to.
                let isHidden = connection.forwarding != nil && failure.code == .notLeaderOrFollower
                if isHidden { lacksLeader = true } else { builder.setFailed(partition, failure) }
            }
        }
        shares.quotas.chargeAcquired(acquired.values.reduce(0) { $0 + $1.byteCount }, for: request)
        request.respond(builder.makeFetchResponse())
        connection.forwarding?.noteFetch(lacksLeader: lacksLeader)
    }
}
