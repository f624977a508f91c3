import NIOCore

extension CertificateDetails {
    /// Whether a client that connects to this host name or IP address accepts the certificate's names (RFC 6125). Like Java, it uses the
    /// common name if there is no DNS name.
    func isValid(forHost host: String) -> Bool {
        if let address = Self.parsed(address: host) { return addresses.contains { Self.parsed(address: $0) == address } }
        let commonNames = subject.split(separator: ",").filter { $0.hasPrefix("CN=") }.map { String($0.dropFirst("CN=".count)) }
        let labels = host.lowercased().split(separator: ".")
        return (hosts.isEmpty ? commonNames : hosts).contains { name in
            let pattern = name.lowercased().split(separator: ".")
            return pattern == labels || (pattern.first == "*" && pattern.dropFirst() == labels.dropFirst())
        }
    }

    /// Nil for a host name.
    static func parsed(address: String) -> SocketAddress? {
        do { return try SocketAddress(ipAddress: address, port: 0) } catch { return nil }
    }
}
