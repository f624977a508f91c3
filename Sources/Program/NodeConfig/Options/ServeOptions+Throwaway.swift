import Glibc

// What a node for one test needs: ports that the system chooses, and a place for data that is not kept.

extension ServeOptions {
    /// Replaces each port 0 with a port from `choose`.
    ///
    /// If all client listeners have port 0, so has the admin port unless it is set. Otherwise a second such node could not start.
    package mutating func assignPorts(_ choose: (_ host: String, _ key: OwnKey) throws -> UInt16) throws {
        func assigned(_ address: HostPort, _ key: OwnKey) throws -> HostPort {
            address.port == 0 ? HostPort(host: address.host, port: try choose(address.host, key)) : address
        }
        if listeners.allSatisfy({ $0.address.port == 0 }), !given.contains(where: { $0.key == OwnKey.adminListen.rawValue }) {
            admin.listen.port = 0
        }
        for index in listeners.indices { listeners[index].address = try assigned(listeners[index].address, .listen) }
        if let name = console?.listener?.name {
            let listener = listeners.first { $0.name == name }
            console?.listener = listener
        }
        admin.listen = try assigned(admin.listen, .adminListen)
        if let address = registry?.listen { registry?.listen = try assigned(address, .registryListen) }
        if let address = peerListen { peerListen = try assigned(address, .peerListen) }
        if peerAdvertised?.port == 0, let port = try peerAddresses()?.listen.port { peerAdvertised?.port = port }
    }

    /// Moves the data of an ephemeral node to the directory for temporary files. The container image has only its working directory.
    mutating func placeEphemeralData(_ environment: [String: String]) throws(ConfigurationError) {
        guard isEphemeral else { return }
        if let setting = given.first(where: { ListenerSettings.canonical($0.key) == OwnKey.dataDir.rawValue }) {
            warnings.append("\(setting.key) has no effect: an ephemeral node neither reads nor writes \(setting.value)")
        }
        let candidates = environment["TMPDIR"].flatMap { $0.isEmpty ? nil : [$0] } ?? ["/tmp", "."]
        guard let directory = candidates.first(where: { access($0 + "/.", W_OK | X_OK) == 0 }) else {
            throw ConfigurationError(
                "an ephemeral node cannot write to \(candidates.joined(separator: " or ")): set TMPDIR to a writable directory")
        }
        dataDirectory = directory
    }
}
