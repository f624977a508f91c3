import ClusterMetadata
import Environment
import Foundation

// Checks that need the machine itself, and not only the settings.

extension ServeOptions {
    /// - Throws: if the ``AccessPolicy`` refuses the settings, a file that a setting names cannot be read, two ports have the same address,
    ///   or the data directory is Kafka's.
    package func check() throws(ConfigurationError) {
        guard refusals.isEmpty else { throw ConfigurationError(refusals.map(\.description).joined(separator: "\n")) }
        for file in files {
            if let problem = FileProblem(file.value) {
                throw ConfigurationError(file, "\(file.key)=\(file.value) cannot be read: \(problem)")
            }
        }
        // In a shared directory, neither Kafka nor Martlet could tell which files are its own.
        if FileManager.default.fileExists(atPath: dataDirectory + "/meta.properties") {
            throw ConfigurationError(
                "the data directory \(dataDirectory) holds Kafka's data: set data-dir (which replaces log.dirs) to a separate directory for Martlet"
            )
        }
        let singleAddress = BrokerConfigs.singleAddressListeners
        for name in singleAddress.value(in: node.settings) where !listeners.contains(where: { $0.name == name.uppercased() }) {
            throw ConfigurationError(
                "\(singleAddress.name) names \(name), but the listeners are \(listeners.map(\.name).joined(separator: ", "))")
        }
        if node.id == .singleAddress, !singleAddress.value(in: node.settings).isEmpty {
            throw ConfigurationError(
                "node.id cannot be \(node.id): the listeners in \(singleAddress.name) present the whole cluster as the broker with that id")
        }
        var sockets: [(setting: String, address: HostPort)] = []
        for port in NodePort.allCases { sockets += try addresses(of: port) }
        for (index, socket) in sockets.enumerated() {
            guard let other = sockets[..<index].first(where: { $0.address.collides(with: socket.address) }) else { continue }
            throw ConfigurationError("\(other.setting) and \(socket.setting) both use port \(socket.address.port): give each its own port")
        }
    }

    private func addresses(of port: NodePort) throws(ConfigurationError) -> [(setting: String, address: HostPort)] {
        switch port {
        case .clients: listeners.map { (listeners.count == 1 ? OwnKey.listen.rawValue : "listener \($0.name)", $0.address) }
        case .admin: [(OwnKey.adminListen.rawValue, admin.listen)]
        case .registry: registry.map { [(OwnKey.registryListen.rawValue, $0.listen)] } ?? []
        case .peers: try peerAddresses().map { [((peerListen == nil ? OwnKey.peers : .peerListen).rawValue, $0.listen)] } ?? []
        }
    }
}

extension HostPort {
    /// Whether the two addresses cannot both be bound.
    fileprivate func collides(with other: HostPort) -> Bool {
        port == other.port && port != 0 && (host == other.host || isOnAllAddresses || other.isOnAllAddresses)
    }

    package var isOnAllAddresses: Bool { ["0.0.0.0", "::", "0:0:0:0:0:0:0:0"].contains(host) }
}
