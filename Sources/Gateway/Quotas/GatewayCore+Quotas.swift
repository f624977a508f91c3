import ClusterMetadata
import Environment
import KafkaProtocol
import Quotas

// Who is beyond a quota is answered at once and told for how long to rest; the connection rests, too (KIP-219).

extension GatewayCore {
    /// Notes what a request costs its client at once.
    func beginQuotas(of request: Request) {
        guard let quotas = quotas(of: request) else { return }
        request.context.quotas = quotas
        if request.apiKey == .produce, let limit = quotas[.producedBytes] {
            throttle(request, for: shared.quotas.charge(Double(request.body.readableBytes), to: limit, at: now))
        }
        // What a request will take is not known yet: its client rests for those before.
        if let limit = quotas[.requestTime] {
            throttle(request, for: min(shared.quotas.owed(to: limit, at: now), Self.restForTimeMax))
        }
    }

    /// Notes the time that a request has taken its core.
    func endQuotas(of request: Request, since start: Instant) {
        guard let limit = request.context.quotas?[.requestTime] else { return }
        let now = now
        _ = shared.quotas.charge(Double((now - start).nanosecondsSaturating) / 1e9, to: limit, at: now)
    }

    /// Bytes of records for a fetch: no more than its client may have in a second, or it would rest for long after each.
    func fetchBytesMax(for request: Request) -> Int {
        let limit = request.context.quotas?[.fetchedBytes]
        return min(shared.limits.fetchBytesMax, limit.map { Int(min($0.amount(in: 1), Double(Int32.max))) } ?? .max)
    }

    /// Notes the records that a fetch is to be answered with.
    /// - Returns: whether they may go out. If not, the client is to ask again when it has rested.
    func takeFetched(_ answers: [FetchedPartitions.PartitionData], for request: Request) -> Bool {
        guard let limit = request.context.quotas?[.fetchedBytes] else { return true }
        let bytes = answers.reduce(0) { $0 + ($1.records?.count ?? 0) }
        guard bytes > 0 else { return true }
        let connection = request.connection
        // Without turns, consumers with small batches would use up the quota before enough is saved for a large batch.
        if connection.quotas.cached?.isNextToFetch == true, !connection.quotas.isThrottled {
            connection.quotas.cached?.isNextToFetch = false
            _ = shared.quotas.charge(Double(bytes), to: limit, at: now)
            return true
        }
        // A batch larger than all that can be saved goes out, too, and is paid for afterwards.
        let needed = min(limit.time(for: Double(bytes)), shared.quotas.saved)
        guard let wait = shared.quotas.take(Double(bytes), of: limit, ifSaved: needed, at: now) else { return true }
        connection.quotas.cached?.isNextToFetch = true
        throttle(request, for: wait)
        return false
    }

    /// Lets a new connection wait for its turn if its address opens too many.
    /// - Returns: false if so many wait that it is better closed.
    func takeConnection(_ connection: Connection) -> Bool {
        guard let limit = connectionRate(of: connection) else { return true }
        guard shared.quotas.take(1, of: limit, ifSaved: .zero - shared.quotas.saved, at: now) == nil else { return false }
        rest(connection, for: shared.quotas.owed(to: limit, at: now))
        return true
    }

    /// For the time that requests take, one second at most, as in Kafka.
    private static let restForTimeMax = Duration.seconds(1)

    /// The longest throttle time in a response. The Java client sends nothing for the reported time, even after it reconnects, so it would not
    /// notice a raised quota. The connection itself stays throttled for the whole time.
    private static let reportedThrottleMax = Duration.seconds(30)

    /// How often a throttled connection is checked for changed quotas and refunds.
    private static let restCheckInterval = Duration.seconds(1)

    private func connectionRate(of connection: Connection) -> QuotaLimit? {
        let quotas = metadata.quotas
        guard !quotas.isEmpty, let address = QuotaEntity.Part.named(Name(connection.address)).asAddress?.name else { return nil }
        return quotas.limit(.connections, address: address)
    }

    private func quotas(of request: Request) -> ClientQuotas? {
        let (metadata, connection) = (metadata, request.connection)
        guard !metadata.quotas.isEmpty else { return nil }
        let clientID = request.clientID ?? ""
        if let known = connection.quotas.cached, known.version == metadata.quotasVersion || shared.mutant == .quotasKept,
            known.clientID.hasSameBytes(as: clientID)
        {
            return known.isEmpty ? nil : known
        }
        let quotas = ClientQuotas(
            metadata.quotas, version: metadata.quotasVersion, user: request.context.principal.name, clientID: clientID)
        connection.quotas.cached = quotas
        return quotas.isEmpty ? nil : quotas
    }

    /// Reports a throttle time in the response, and stops reading from the connection.
    func throttle(_ request: Request, for rest: Duration) {
        guard rest > .zero else { return }
        request.context.throttle = max(request.context.throttle, min(rest, Self.reportedThrottleMax))
        self.rest(request.connection, for: rest, version: request.context.quotas?.version)
    }

    /// Reports no more than the client still owes after a refund. Its connections notice the refund at their next check.
    func shortenThrottle(of request: Request) { request.context.throttle = min(request.context.throttle, debt(of: request.connection)) }

    /// - Parameter version: of the quotas that the time was computed by; nil: the current ones.
    func rest(_ connection: Connection, for rest: Duration, version: UInt64? = nil) {
        guard rest > .zero else { return }
        let isResting = connection.quotas.isThrottled
        connection.quotas.throttle(until: now + rest)
        if !isResting { awaitRest(of: connection, version: version ?? metadata.quotasVersion) }
    }

    private func awaitRest(of connection: Connection, version: UInt64) {
        guard let end = connection.quotas.throttledUntil else { return }
        _ = setTimer(at: min(end, now + Self.restCheckInterval)) { [weak connection, unowned self] in
            guard let connection, connection.isOpen else { return }
            let current = metadata.quotasVersion
            // A consumer that waits for its turn owes nothing, and must still wait.
            let mayBeRefunded = connection.quotas.cached.map { $0[.partitionChanges] != nil && !$0.isNextToFetch } ?? false
            if current != version || mayBeRefunded { connection.quotas.shortenThrottle(to: now + debt(of: connection)) }
            if connection.quotas.expireThrottle(at: now) { connection.resumeIfRelieved() }
            awaitRest(of: connection, version: current)
        }
    }

    /// The longest time that the connection's client owes by the current quotas.
    private func debt(of connection: Connection) -> Duration {
        let (table, user, clientID) = (metadata.quotas, Name(connection.principal.name), Name(connection.latestClientID ?? ""))
        return Quota.allCases.reduce(.zero) { longest, quota in
            let limit = quota == .connections ? connectionRate(of: connection) : table.limit(quota, user: user, clientID: clientID)
            let owed = limit.map { shared.quotas.owed(to: $0, at: now) } ?? .zero
            return max(longest, quota == .requestTime ? min(owed, Self.restForTimeMax) : owed)
        }
    }
}
