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
    func takeFetched(_ answers: [PendingFetch.PartitionData], for request: Request) -> Bool {
        guard let limit = request.context.quotas?[.fetchedBytes] else { return true }
        let bytes = answers.reduce(0) { $0 + ($1.records?.count ?? 0) }
        guard bytes > 0 else { return true }
        // A batch larger than all that can be saved goes out, too, and is paid for afterwards.
        let needed = min(limit.time(for: Double(bytes)), shared.quotas.saved)
        guard let wait = shared.quotas.take(Double(bytes), of: limit, ifSaved: needed, at: now) else { return true }
        throttle(request, for: wait)
        return false
    }

    /// Notes partitions that a request makes or deletes, whatever its client's quota.
    func charge(changes: Int, of request: Request) {
        guard let limit = request.context.quotas?[.partitionChanges] else { return }
        throttle(request, for: shared.quotas.charge(Double(changes), to: limit, at: now))
    }

    /// Takes out of a request what is beyond its client's quota of changes to partitions. Clients that do not know the error for it are served, and rest.
    /// - Parameters:
    ///   - version: from which on clients know it.
    ///   - changes: the partitions that an element makes or deletes.
    ///   - add: tells the client.
    func withholdChanges<Element, Answer: ResponseMessage>(
        from list: inout [Element], of request: Request, since version: Int16, changes: (Element) -> Int,
        add: @escaping (inout Answer, [Element]) -> Void
    ) {
        guard let limit = request.context.quotas?[.partitionChanges] else { return }
        var withheld: [Element] = []
        list.removeAll { element in
            let count = max(0, changes(element))
            guard request.version >= version else {
                charge(changes: count, of: request)
                return false
            }
            // The last that begins within the quota may end beyond it.
            guard let wait = shared.quotas.take(Double(count), of: limit, ifSaved: .zero, at: now) else { return false }
            throttle(request, for: wait)
            withheld.append(element)
            return true
        }
        if !withheld.isEmpty { request.context.additions.append(AdditionToAnswer<Answer> { add(&$0, withheld) }) }
    }

    /// Lets a new connection wait for its turn if its address opens too many.
    /// - Returns: false if so many wait that it is better closed.
    func takeConnection(_ connection: Connection) -> Bool {
        let quotas = metadata.quotas
        guard !quotas.isEmpty, let address = QuotaEntity.Part.named(Name(connection.address)).asAddress?.name,
            let limit = quotas.limit(.connections, address: address)
        else { return true }
        guard shared.quotas.take(1, of: limit, ifSaved: .zero - shared.quotas.saved, at: now) == nil else { return false }
        rest(connection, for: shared.quotas.owed(to: limit, at: now))
        return true
    }

    /// For the time that requests take, one second at most, as in Kafka.
    private static let restForTimeMax = Duration.seconds(1)

    private func quotas(of request: Request) -> ClientQuotas? {
        let (metadata, connection) = (metadata, request.connection)
        guard !metadata.quotas.isEmpty else { return nil }
        let clientID = request.clientID ?? ""
        if let known = connection.quotas, known.version == metadata.quotasVersion || shared.mutant == .quotasKept,
            known.clientID.hasSameBytes(as: clientID)
        {
            return known.isEmpty ? nil : known
        }
        let quotas = ClientQuotas(
            metadata.quotas, version: metadata.quotasVersion, user: request.context.principal.name, clientID: clientID)
        connection.quotas = quotas
        return quotas.isEmpty ? nil : quotas
    }

    private func throttle(_ request: Request, for rest: Duration) {
        guard rest > .zero else { return }
        request.context.throttle = max(request.context.throttle, rest)
        self.rest(request.connection, for: rest)
    }

    func rest(_ connection: Connection, for rest: Duration) {
        guard rest > .zero else { return }
        let isResting = connection.restsUntil != nil
        connection.rest(until: now + rest)
        if !isResting { awaitRest(of: connection) }
    }

    /// Looks every minute at the latest: a rest may be long, and its connection gone.
    private func awaitRest(of connection: Connection) {
        guard let end = connection.restsUntil else { return }
        _ = setTimer(at: min(end, now + .seconds(60))) { [weak connection, unowned self] in
            guard let connection, connection.isOpen else { return }
            connection.endRest(at: now)
            awaitRest(of: connection)
        }
    }
}
