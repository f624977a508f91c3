import NIOCore
import TransportSecurity

/// The connections to all brokers, which all partitions share. Confined to one event loop.
final class BrokerPool {
    typealias Ready = NIOLoopBound<BrokerConnection>

    private let configured: [ServerAddress]
    private let tls: ReloadingDialler?
    private let loop: any EventLoop
    private let patience: PublisherTimeouts
    /// The brokers to try for a lookup: the configured ones, and the partition leaders that were reachable when last used.
    private var candidates: [ServerAddress]
    private var connections: [ServerAddress: [BrokerConnection]] = [:]
    private var meters: [ServerAddress: BrokerMeters] = [:]
    /// Brokers that were lost or unreachable, until a new connection has settled. On reconnecting, such a broker has probably just started.
    private var lost: Set<ServerAddress> = []

    init(_ servers: SeaweedServers, on loop: any EventLoop, _ patience: PublisherTimeouts) {
        configured = servers.brokers
        candidates = servers.brokers
        tls = servers.brokerTLS
        self.loop = loop
        self.patience = patience
        // Expose zeros from the start, so that the first error shows as an increase.
        for address in configured { meters[address] = BrokerMeters(address) }
    }

    /// A connection that has room for another call.
    func connection(to address: ServerAddress) -> BrokerConnection {
        if let open = connections[address]?.first(where: { $0.callCount < patience.callsPerConnection }) { return open }
        let meters = meters[address] ?? BrokerMeters(address)
        self.meters[address] = meters
        let connection = BrokerConnection(address, tls: tls, meters, on: loop, patience, wasLost: lost.contains(address)) { [self] in
            remove($0, isLost: $1)
        }
        connections[address, default: []].append(connection)
        connection.settled.assumeIsolated().whenSuccess { self.noteSettled(connection) }
        return connection
    }

    /// A connection to the first broker that is ready for lookups. If none is, the error has the reason for each.
    func anyConnection() -> EventLoopFuture<Ready> { firstReady(of: candidates[...], failures: []) }

    /// Lets lookups try the other brokers first.
    func avoid(_ address: ServerAddress) {
        guard let index = candidates.firstIndex(of: address) else { return }
        candidates.append(candidates.remove(at: index))
    }

    private func firstReady(of addresses: ArraySlice<ServerAddress>, failures: [String]) -> EventLoopFuture<Ready> {
        guard let address = addresses.first else { return loop.makeFailedFuture(CallFailure(failures.joined(separator: "; "))) }
        let own = NIOLoopBound(self, eventLoop: loop)
        let tried = NIOLoopBound(connection(to: address), eventLoop: loop)
        return tried.value.settled.map { tried }.flatMapError { error in
            own.value.firstReady(of: addresses.dropFirst(), failures: failures + [tried.value.failure(error).description])
        }
    }

    private func noteSettled(_ connection: BrokerConnection) {
        let address = connection.address
        guard connections[address]?.contains(where: { $0 === connection }) == true else { return }
        lost.remove(address)
        if !candidates.contains(address) { candidates.append(address) }
    }

    private func remove(_ connection: BrokerConnection, isLost: Bool) {
        let address = connection.address
        connections[address]?.removeAll { $0 === connection }
        guard isLost else { return }
        lost.insert(address)
        // A broker that only lookups have named may be gone for good.
        if configured.contains(address) { avoid(address) } else { candidates.removeAll { $0 == address } }
    }
}
