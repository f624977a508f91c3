import Glibc
package import NIOCore
package import NIOPosix

extension SocketAddress {
    /// The address to which a listener binds. As in Kafka, `0.0.0.0` and `::` both mean all addresses of IPv4 and IPv6. Where the process
    /// cannot use IPv6, both mean all addresses of IPv4.
    static func listening(on host: String, port: Int) throws -> SocketAddress {
        let address = try makeAddressResolvingHost(host, port: port)
        guard address.ipAddress == "0.0.0.0" || address.ipAddress == "::" else { return address }
        return try SocketAddress(ipAddress: hasDualStack ? "::" : "0.0.0.0", port: port)
    }

    /// False if the kernel has no IPv6, or a sandbox forbids it. If only the interfaces lack it, a socket on `::` still accepts IPv4.
    private static var hasDualStack: Bool {
        let descriptor = socket(AF_INET6, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        return allowIPv4(on: descriptor) == 0
    }

    /// Overrides `net.ipv6.bindv6only` for an IPv6 socket, as NIO does for its own.
    /// - Returns: the status of `setsockopt`.
    static func allowIPv4(on descriptor: Int32) -> Int32 {
        var isOn: Int32 = 0
        return setsockopt(descriptor, Int32(IPPROTO_IPV6), IPV6_V6ONLY, &isOn, socklen_t(MemoryLayout<Int32>.size))
    }

    /// A listener on all addresses sees an IPv4 client as `::ffff:10.0.0.1`. ACLs, quotas, limits and logs need `10.0.0.1`.
    package var unmapped: SocketAddress {
        guard case .v6(let mapped) = self else { return self }
        let words = withUnsafeBytes(of: mapped.address.sin6_addr) { Array($0.bindMemory(to: UInt32.self)) }
        guard words[0] == 0, words[1] == 0, UInt32(bigEndian: words[2]) == 0xFFFF else { return self }
        var plain = sockaddr_in()
        plain.sin_family = sa_family_t(AF_INET)
        plain.sin_port = mapped.address.sin6_port
        plain.sin_addr.s_addr = words[3]
        return SocketAddress(plain)
    }
}

extension ServerBootstrap {
    /// Binds a listener. A wildcard address accepts IPv4 and IPv6, so read the addresses of its clients with ``SocketAddress/unmapped``.
    package func listen(on host: String, port: Int) async throws -> any Channel {
        try await bind(to: try SocketAddress.listening(on: host, port: port)).get()
    }
}
