import ClusterMetadata
import Environment
import Foundation

// Checks that need the machine itself, and not only the settings.

extension ServeOptions {
    /// - Throws: if a file that a setting names cannot be read, two listeners have the same address, or the data directory is Kafka's.
    package func check() throws(ConfigurationError) {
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
        var sockets = listeners.map { ("listen", $0.address) } + [("admin-listen", admin.listen)]
        if let registry { sockets.append((OwnKey.registryListen.rawValue, registry.listen)) }
        if let peers = try peerAddresses() { sockets.append((peerListen == nil ? "peers" : "peer-listen", peers.listen)) }
        for (index, socket) in sockets.enumerated() {
            guard let other = sockets[..<index].first(where: { $0.1.collides(with: socket.1) }) else { continue }
            throw ConfigurationError("\(other.0) and \(socket.0) both use port \(socket.1.port): give each its own port")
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
