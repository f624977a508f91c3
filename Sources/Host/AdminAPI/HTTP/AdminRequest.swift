import Gateway
import NIOCore
import NIOHTTP1

/// An admin request, and what is known about its client.
struct AdminRequest: Sendable {
    /// What the TLS handshake has shown of the client.
    enum Certificate: Equatable {
        case absent
        /// The admin port does not tell its clients apart.
        case verified
        case of(Principal)
    }

    var method: HTTPMethod
    /// Still percent-encoded.
    var path: String
    var query: String?
    var authorization: String?
    var headers = HTTPHeaders()
    /// Truncated to the size limit plus one byte.
    var body = ByteBuffer()
    /// Whether the request comes from this machine.
    var isLocal: Bool
    /// The client's IP address.
    var address = ""
    var certificate: Certificate

    var hasCertificate: Bool { certificate != .absent }

    var isForConsole: Bool { path.hasPrefix(AdminPage.console) }

    /// The name in the Host header, in lower case, without port and brackets.
    var host: String {
        let dialled = headers.first(name: "Host") ?? ""
        return (dialled.hasPrefix("[") ? dialled.dropFirst().prefix { $0 != "]" } : dialled.prefix { $0 != ":" }).lowercased()
    }

    init(_ method: HTTPMethod, _ target: String, isLocal: Bool, hasCertificate: Bool = false) {
        self.method = method
        self.isLocal = isLocal
        certificate = hasCertificate ? .verified : .absent
        // Searching bytes is much faster than searching characters.
        if target.utf8.first == UInt8(ascii: "/"), !target.utf8.contains(UInt8(ascii: "?")) {
            path = target
            return
        }
        var target = Substring(target)
        // A request through a proxy has an absolute URL as its target (RFC 9112, 3.2.2).
        if !target.hasPrefix("/"), let scheme = target.firstRange(of: "://") {
            target = target[scheme.upperBound...].drop { $0 != "/" && $0 != "?" }
        }
        let end = target.firstIndex(of: "?") ?? target.endIndex
        path = String(target[..<end])
        query = end == target.endIndex ? nil : String(target[end...].dropFirst())
    }
}
