import Authorization
import ClusterMetadata
import Environment
import KafkaProtocol
package import Quotas

/// Charges requests to their clients' quotas, and throttles clients that exceed one. Confined to its core.
///
/// Such a client gets its response at once, with a throttle time. Its connection is not read during that time (KIP-219).
package final class QuotaEnforcer {
    let runtime: CoreRuntime
    private let localNode: LocalNode
    let meter: QuotaMeter
    private let cluster: ClusterState

    init(runtime: CoreRuntime, localNode: LocalNode, meter: QuotaMeter, cluster: ClusterState) {
        self.runtime = runtime
        self.localNode = localNode
        self.meter = meter
        self.cluster = cluster
    }

    /// Charges the costs that are known when a request arrives.
    func chargeArrival(of request: Request) {
        guard let quotas = quotas(of: request) else { return }
        request.context.quotas = quotas
        if request.apiKey == .produce, let limit = quotas[.producedBytes] {
            // As in Kafka, the header counts: it can be a quarter of a small request.
            let bytes = Self.fixedHeaderBytes + (request.clientID?.utf8.count ?? 0) + request.body.readableBytes
            throttle(request, for: meter.charge(Double(bytes), to: limit, at: runtime.now))
        }
        // This request's time is not known yet, so the client is throttled for its earlier requests.
        if let limit = quotas[.requestTime] {
            throttle(request, for: min(meter.owed(to: limit, at: runtime.now), Self.requestTimeThrottleMax))
        }
    }

    /// Charges the time that a request has taken.
    func chargeTime(of request: Request, since start: Instant) {
        guard let limit = request.context.quotas?[.requestTime] else { return }
        let now = runtime.now
        _ = meter.charge(Double((now - start).nanosecondsSaturating) / 1e9, to: limit, at: now)
    }

    /// The most record bytes for one fetch: one second of the client's quota. More would cause a long throttle time after each fetch.
    package func fetchBytesMax(for request: Request) -> Int {
        let limit = request.context.quotas?[.fetchedBytes]
        return min(localNode.limits.fetchBytesMax, limit.map { Int(min($0.amount(in: 1), Double(Int32.max))) } ?? .max)
    }

    /// Charges the records of a fetch response.
    /// - Returns: whether they may be sent. If not, the client fetches them again after its throttle time.
    func takeFetched(_ responses: [FetchedPartitions.PartitionData], for request: Request) -> Bool {
        guard let limit = request.context.quotas?[.fetchedBytes] else { return true }
        let bytes = responses.reduce(0) { $0 + ($1.records?.count ?? 0) }
        guard bytes > 0 else { return true }
        let connection = request.connection
        // Serve a consumer that has waited out its throttle time. Otherwise consumers with small batches would use up the quota before
        // enough of it accumulates for a large batch.
        if connection.quotas.cached?.isNextToFetch == true, !connection.quotas.isThrottled {
            connection.quotas.cached?.isNextToFetch = false
            _ = meter.charge(Double(bytes), to: limit, at: runtime.now)
            return true
        }
        // A batch that exceeds the burst allowance is sent too, and the client is throttled for it afterwards.
        let needed = min(limit.time(for: Double(bytes)), meter.saved)
        guard let wait = meter.take(Double(bytes), of: limit, ifSaved: needed, at: runtime.now) else { return true }
        connection.quotas.cached?.isNextToFetch = true
        throttle(request, for: wait)
        return false
    }

    /// Charges the records of a ShareFetch response. They are locked already, so the client gets them and is throttled afterwards.
    package func chargeAcquired(_ bytes: Int, for request: Request) {
        guard bytes > 0, let limit = request.context.quotas?[.fetchedBytes] else { return }
        throttle(request, for: meter.charge(Double(bytes), to: limit, at: runtime.now))
    }

    /// Pauses a new connection if its address exceeds its connection rate.
    /// - Returns: false if so many connections wait already that this one must be closed.
    func admit(_ connection: Connection) -> Bool {
        guard let limit = connectionRate(of: connection) else { return true }
        guard meter.take(1, of: limit, ifSaved: .zero - meter.saved, at: runtime.now) == nil else { return false }
        pause(connection, for: meter.owed(to: limit, at: runtime.now))
        return true
    }

    /// A request header's API key, version, correlation id, and the length of its client id.
    private static let fixedHeaderBytes = 10

    /// The longest throttle time for the request time quota, as in Kafka.
    private static let requestTimeThrottleMax = Duration.seconds(1)

    /// The longest throttle time in a response. The Java client sends nothing for the reported time, even after it reconnects, so it would
    /// not notice a raised quota. The connection itself stays throttled for the whole time.
    private static let reportedThrottleMax = Duration.seconds(30)

    /// How often a throttled connection is checked for changed quotas and refunds.
    private static let throttleCheckInterval = Duration.seconds(1)

    private func connectionRate(of connection: Connection) -> QuotaLimit? {
        let quotas = cluster.metadata.quotas
        guard !quotas.isEmpty, let address = QuotaEntity.Part.named(Name(connection.address)).asAddress?.name else { return nil }
        return quotas.limit(.connections, address: address)
    }

    private func quotas(of request: Request) -> ClientQuotas? {
        let metadata = cluster.metadata
        let connection = request.connection
        guard !metadata.quotas.isEmpty, !connection.isForwarded else { return nil }
        let clientID = request.clientID ?? ""
        if let known = connection.quotas.cached, known.version == metadata.quotasVersion,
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
    func throttle(_ request: Request, for time: Duration) {
        guard time > .zero else { return }
        request.context.throttle = max(request.context.throttle, min(time, Self.reportedThrottleMax))
        pause(request.connection, for: time, version: request.context.quotas?.version)
    }

    /// Lowers the reported throttle time after a refund. The client's connections notice the refund at their next check.
    func shortenThrottle(of request: Request) { request.context.throttle = min(request.context.throttle, debt(of: request.connection)) }

    /// Stops reading from a connection for a while.
    /// - Parameter version: the version of the quotas from which `time` was computed; nil for the current version.
    func pause(_ connection: Connection, for time: Duration, version: UInt64? = nil) {
        guard time > .zero else { return }
        let wasThrottled = connection.quotas.isThrottled
        connection.quotas.throttle(until: runtime.now + time)
        if !wasThrottled { watchThrottle(of: connection, version: version ?? cluster.metadata.quotasVersion) }
    }

    private func watchThrottle(of connection: Connection, version: UInt64) {
        guard let end = connection.quotas.throttledUntil else { return }
        _ = runtime.setTimer(at: min(end, runtime.now + Self.throttleCheckInterval)) { [weak connection, unowned self] in
            guard let connection, connection.isOpen else { return }
            let current = cluster.metadata.quotasVersion
            // A consumer that waits for its turn owes nothing, and must still wait.
            let mayBeRefunded = connection.quotas.cached.map { $0[.partitionChanges] != nil && !$0.isNextToFetch } ?? false
            if current != version || mayBeRefunded { connection.quotas.shortenThrottle(to: runtime.now + debt(of: connection)) }
            if connection.quotas.expireThrottle(at: runtime.now) { connection.resumeIfRelieved() }
            watchThrottle(of: connection, version: current)
        }
    }

    /// The longest throttle time that the connection's client owes under the current quotas.
    private func debt(of connection: Connection) -> Duration {
        let table = cluster.metadata.quotas
        let user = Name(connection.principal.name)
        let clientID = Name(connection.latestClientID ?? "")
        return Quota.allCases.reduce(.zero) { longest, quota in
            let limit = quota == .connections ? connectionRate(of: connection) : table.limit(quota, user: user, clientID: clientID)
            let owed = limit.map { meter.owed(to: $0, at: runtime.now) } ?? .zero
            return max(longest, quota == .requestTime ? min(owed, Self.requestTimeThrottleMax) : owed)
        }
    }
}

extension QuotaEntity.Part {
    /// The part with its IP address in the form that sockets report; nil if its name is no IP address.
    package var asAddress: QuotaEntity.Part? {
        guard let name else { return self }
        return IPAddress(name.text).map { .named(Name("\($0)")) }
    }
}
