import NodeConfig

extension ServeOptions {
    /// Says where an HTTP port is, for the log. It gives a URL only if that works on the machine where the log is read: a wildcard address
    /// is no destination, and a container does not know how its ports are published.
    func location(of address: HostPort, path: String, hasTLS: Bool) -> String {
        guard isInContainer || address.isOnAllAddresses else { return "is at \(hasTLS ? "https" : "http")://\(address)\(path)" }
        let port = "listens for \(hasTLS ? "HTTPS" : "HTTP") on port \(address.port)"
        guard isInContainer else { return "\(port) of all addresses" }
        return address.host.isLoopbackHost ? "\(port), only inside the container" : "\(port) of the container"
    }
}
