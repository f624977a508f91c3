import ClientListeners
import ClusterMetadata
import Environment
import Foundation
import Gateway
import Node
import PeerCalls
import Platform
import TransportSecurity

/// The listeners of a node: each with its address, what it tells clients, and its security.
final class NodeListeners: CustomStringConvertible {
    /// Where clients are told to connect, by listener.
    let addresses: [ClientAddress]
    /// Those at which anybody is answered: other nodes have no password to try the rest with.
    let openAddresses: [ClientAddress]
    let description: String
    private let configurations: [ClientListener.Configuration]
    private let cores: EventLoopCores
    private let environment: MachineEnvironment
    private let limits: ConnectionLimits
    /// Of the certificates; nil if no listener speaks TLS.
    let watcher: TLSWatcher?
    private let needLogin: Set<ListenerName>
    private var listening: [ListenerName: ClientListener] = [:]
    private var isWatching = false

    /// Reads the certificates.
    /// - Throws: `TLSProblem`.
    init(_ options: ServeOptions, cores: EventLoopCores, environment: MachineEnvironment) throws {
        self.cores = cores
        self.environment = environment
        limits = options.node.limits.connections
        var addresses: [ClientAddress] = []
        var texts: [String] = []
        for listener in options.listeners {
            let (told, guess) = listener.advertisedAddress(hostName: ProcessInfo.processInfo.hostName)
            if let guess { environment.log(.warning, guess) }
            let speaksTLS = listener.security != .plaintext
            addresses.append(ClientAddress(Endpoint(listener: listener.name, host: told.host, port: told.port), speaksTLS: speaksTLS))
            let spoken = [speaksTLS ? "TLS" : nil, listener.login == nil ? nil : "SASL"].compactMap(\.self)
            texts.append(
                "\(listener.address)\(spoken.isEmpty ? "" : " (\(spoken.joined(separator: ", ")))")\(told == listener.address ? "" : " (advertised as \(told))")"
            )
        }
        self.addresses = addresses
        openAddresses = zip(addresses, options.listeners).filter { $1.login == nil }.map(\.0)
        description = texts.joined(separator: ", ")
        let securities = try ClientTLS.make(options.listeners, cores: cores, environment: environment, limits: limits)
        configurations = options.listeners.map { listener in
            ClientListener.Configuration(
                name: ListenerName(listener.name), host: listener.address.host, port: Int(listener.address.port),
                security: securities.byListener[listener.name])
        }
        watcher = securities.watcher
        needLogin = Set(options.listeners.filter { $0.login != nil }.map { ListenerName($0.name) })
    }

    /// Accepts connections from now on, on the listeners that are not open yet.
    ///
    /// - Parameters:
    ///   - registry: of the node.
    ///   - withLogins: whether to open listeners that need authentication. Clients treat a failed authentication as fatal, so a node
    ///     without its users must keep them closed.
    func open(_ registry: ConnectionRegistry, withLogins: Bool = true, door: @escaping @Sendable (_ core: Int) -> CoreConnections)
        async throws
    {
        if let watcher, !isWatching {
            isWatching = true
            watcher.start(on: cores.loop(of: 0))
            Signals.onHangUp { watcher.readAnew() }
        }
        for configuration in configurations where listening[configuration.name] == nil {
            guard withLogins || !needLogin.contains(configuration.name) else { continue }
            listening[configuration.name] = try await ClientListener.start(
                configuration, cores: cores, environment: environment, limits: limits, registry: registry, connections: door)
        }
    }

    /// Accepts no more.
    func close() async throws {
        for listener in listening.values { try await listener.close() }
    }
}
