import ClusterMetadata
import Environment
import Gateway

/// Finds the IP addresses of a host name without blocking. It calls `done` once, on any thread.
package typealias HostLookup = @Sendable (_ host: String, _ done: @escaping @Sendable (Result<[String], any Error>) -> Void) -> Void

/// Applies the broker configs that limit client connections, and resolves the host names in them. Runs on the home core.
final class ConnectionLimitUpdater: CoreService {
    private static let lookupInterval: Duration = .seconds(30)

    private let context: CoreContext
    private let registry: ConnectionRegistry
    private var limits = ConnectionLimits()
    private var hosts: [String] = []
    /// A name keeps its addresses while its lookups fail.
    private var addresses: [String: [String]] = [:]
    private var pending: Set<String> = []
    private var nextLookup: Instant?

    init(_ context: CoreContext, registry: ConnectionRegistry) {
        self.context = context
        self.registry = registry
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        if delta.brokersConfigured { applyLimits(of: image) }
    }

    func applyLimits(of image: MetadataImage) {
        let settings = context.configuration.brokerSettings(in: image)
        var all = context.limits
        all.adopt(settings)
        limits = all.connections
        let overrides = ConfigKind.list(settings[BrokerConfigs.maxConnectionsPerIPOverrides]).compactMap(ConfigRule.addressCount)
        hosts = overrides.filter(\.isHostName).map(\.address)
        addresses = addresses.filter { limits.connectionsOfAddressMax[$0.key] != nil }
        nextLookup = hosts.isEmpty ? nil : .origin
        publishLimits()
    }

    func turn(at now: Instant) -> Instant? {
        guard let due = nextLookup, now >= due else { return nextLookup }
        guard let lookUp = context.configuration.hostLookup else { return nil }
        nextLookup = now + Self.lookupInterval
        for host in hosts where pending.insert(host).inserted {
            _ = context.gateway.runtime.ask { done in
                lookUp(host, done)
                return {}
            } done: { [weak self] (result: Result<[String], any Error>) in
                self?.store(result, of: host)
            }
        }
        return nextLookup
    }

    private func store(_ result: Result<[String], any Error>, of host: String) {
        pending.remove(host)
        switch result {
        case .success(let found):
            addresses[host] = found
            publishLimits()
        case .failure(let error):
            let setting = BrokerConfigs.maxConnectionsPerIPOverrides.name
            context.environment.log(addresses[host] == nil ? .warning : .debug, "\(setting): cannot resolve \(host): \(error)")
            addresses[host] = addresses[host] ?? []
        }
    }

    /// A limit for an address itself takes precedence over one for its name.
    private func publishLimits() {
        var resolved = limits
        for host in hosts {
            for address in addresses[host] ?? [] where limits.connectionsOfAddressMax[address] == nil {
                resolved.connectionsOfAddressMax[address] = limits.connectionsOfAddressMax[host]
            }
        }
        registry.adopt(resolved)
    }
}
