import ClientListeners
import ClusterMetadata
import Environment
import Foundation
import Gateway
import Node
import NodeConfig
import PeerCalls
import Platform

/// A node's client listeners, each with its bind address, advertised address and security.
final class NodeListeners: CustomStringConvertible {
    /// The advertised address of each listener.
    let addresses: [ClientAddress]
    let description: String
    private let configurations: [ClientListener.Configuration]
    private let cores: EventLoopCores
    private let environment: MachineEnvironment
    private let limits: ConnectionLimits
    /// By listener name.
    let tls: [String: ClientTLS]
    private let needLogin: Set<ListenerName>
    private var listening: [ListenerName: ClientListener] = [:]

    init(_ options: ServeOptions, tls: NodeTLS, cores: EventLoopCores, environment: MachineEnvironment, audit: AuditLog?) throws {
        self.cores = cores
        self.environment = environment
        limits = options.node.limits.connections
        var addresses: [ClientAddress] = []
        var texts: [String] = []
        for listener in options.listeners {
            let (advertised, guess) = listener.advertisedAddress(hostName: ProcessInfo.processInfo.hostName)
            if let guess { environment.log(.warning, guess) }
            let speaksTLS = listener.security != .plaintext
            addresses.append(
                ClientAddress(Endpoint(listener: listener.name, host: advertised.host, port: advertised.port), speaksTLS: speaksTLS))
            let spoken: [String] = [
                speaksTLS ? "TLS" : nil, listener.login == nil ? nil : "SASL", listener.trustedProxies == nil ? nil : "PROXY protocol",
            ].compactMap(\.self)
            texts.append(
                "\(listener.address)\(spoken.isEmpty ? "" : " (\(spoken.joined(separator: ", ")))")\(advertised == listener.address ? "" : " (advertised as \(advertised))")"
            )
        }
        self.addresses = addresses
        description = texts.joined(separator: ", ")
        let securities = try ClientTLS.make(
            options.listeners, tls: tls, cores: cores, environment: environment, limits: limits, audit: audit)
        configurations = options.listeners.map { listener in
            ClientListener.Configuration(
                name: ListenerName(listener.name), host: listener.address.host, port: Int(listener.address.port),
                security: securities[listener.name], trustedProxies: listener.trustedProxies,
                connectionsMax: listener.connectionsMax)
        }
        self.tls = securities
        needLogin = Set(options.listeners.filter { $0.login != nil }.map { ListenerName($0.name) })
    }

    /// Accepts connections from now on, on the listeners that are not open yet.
    ///
    /// - Parameters:
    ///   - registry: of the node.
    ///   - withLogins: whether to open listeners that need authentication. Clients treat a failed authentication as fatal, so a node
    ///     without its users must keep them closed.
    func open(_ registry: ConnectionRegistry, withLogins: Bool = true, connections: @escaping @Sendable (_ core: Int) -> CoreConnections)
        async throws
    {
        for configuration in configurations where listening[configuration.name] == nil {
            guard withLogins || !needLogin.contains(configuration.name) else { continue }
            listening[configuration.name] = try await ClientListener.start(
                configuration, cores: cores, environment: environment, limits: limits, registry: registry, connections: connections)
        }
    }

    /// Stops accepting connections.
    func close() async throws {
        for listener in listening.values { try await listener.close() }
    }
}
