import Glibc
import NIOCore

/// Why a host name has no addresses.
package struct HostLookupError: Error, CustomStringConvertible {
    package var description: String
    /// False if DNS has responded that the name does not exist.
    package var isTemporary: Bool

    package init(_ description: String, isTemporary: Bool) {
        self.description = description
        self.isTemporary = isTemporary
    }
}

/// The system's resolver.
enum SystemLookup {
    /// Blocks, unless `onlyLiteral` restricts the host to IP addresses.
    static func addresses(of host: String, onlyLiteral: Bool = false) -> HostTable.Outcome {
        var hints = addrinfo()
        hints.ai_socktype = CInt(SOCK_STREAM.rawValue)
        hints.ai_flags = onlyLiteral ? AI_NUMERICHOST : 0
        var list: UnsafeMutablePointer<addrinfo>?
        let status = getaddrinfo(host, "0", &hints, &list)
        guard status == 0, let list else {
            let isTemporary = [EAI_AGAIN, EAI_FAIL, EAI_MEMORY, EAI_SYSTEM].contains(status)
            return .failure(HostLookupError("cannot resolve \(host): \(String(cString: gai_strerror(status)))", isTemporary: isTemporary))
        }
        defer { freeaddrinfo(list) }
        let addresses = sequence(first: list, next: { $0.pointee.ai_next }).compactMap { entry -> SocketAddress? in
            guard let bytes = UnsafeRawPointer(entry.pointee.ai_addr) else { return nil }
            switch entry.pointee.ai_family {
            case AF_INET: return SocketAddress(bytes.load(as: sockaddr_in.self), host: host)
            case AF_INET6: return SocketAddress(bytes.load(as: sockaddr_in6.self), host: host)
            default: return nil
            }
        }
        return .success(addresses)
    }
}
