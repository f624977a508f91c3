import Glibc

/// The host names that requests may use when neither a token nor TLS protects the admin port.
///
/// Any web site can point its own name at the node, and a browser then lets the site read the node's pages (DNS rebinding). Such a request
/// names the site in its Host header. A site cannot use an IP address for this, or a name that public DNS does not resolve.
package struct AdminHosts: Sendable {
    /// Top-level names that are reserved for private networks, and the one that Kubernetes resolves through its search path.
    private static let privateSuffixes = [".localhost", ".local", ".internal", ".home.arpa", ".svc"]

    private let names: Set<String>
    private let metricsAreOpen: Bool

    /// - Parameters:
    ///   - names: the node's own.
    ///   - metricsAreOpen: whether `/metrics` is served under any name. Prometheus may use one that the node cannot know.
    package init(names: [String], metricsAreOpen: Bool) {
        self.names = Set(names.map(Self.normalized))
        self.metricsAreOpen = metricsAreOpen
    }

    func admits(_ host: String, to page: AdminPage?) -> Bool {
        if page?.isForEverybody == true || page == .metrics && metricsAreOpen { return true }
        let host = Self.normalized(host)
        // Without a dot it is an IPv6 address, or a name such as localhost or a Compose service.
        if !host.utf8.contains(UInt8(ascii: ".")) || names.contains(host) || Self.privateSuffixes.contains(where: { host.hasSuffix($0) }) {
            return true
        }
        var version4 = in_addr()
        var version6 = in6_addr()
        return inet_pton(AF_INET, host, &version4) == 1 || inet_pton(AF_INET6, host, &version6) == 1
    }

    private static func normalized(_ name: String) -> String { (name.hasSuffix(".") ? String(name.dropLast()) : name).lowercased() }
}
