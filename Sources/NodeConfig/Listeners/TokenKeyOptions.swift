package import Authentication
import Environment
import Foundation

/// Where a listener has the keys from by which tokens of OAUTHBEARER are checked, and which tokens these are.
package struct TokenKeyOptions {
    package enum Place: Equatable {
        case file(String)
        case server(HostPort, path: String, isSecure: Bool)
    }

    package let tokens: ProviderTokens
    package let place: Place
    /// As it was set, for the log.
    package let address: String
    /// The CAs that the provider's certificate may come from, a PEM file; nil: what the system trusts.
    package var authorities: String?
    /// A file with the bearer token that requests for the keys carry; nil: they carry none.
    package var bearerTokenFile: String?
    package var refresh: Duration
    /// Between two attempts after a failure: doubled each time.
    package var backoff: ClosedRange<Duration>

    /// - Returns: nil if that is no such address.
    static func place(_ address: String) -> Place? {
        guard let parts = URLComponents(string: address), let scheme = parts.scheme?.lowercased(), parts.user == nil else { return nil }
        if scheme == "file" { return parts.host ?? "" == "" && parts.path.hasPrefix("/") ? .file(parts.path) : nil }
        guard scheme == "https" || scheme == "http", let host = parts.host, !host.isEmpty else { return nil }
        guard let port = UInt16(exactly: parts.port ?? (scheme == "https" ? 443 : 80)) else { return nil }
        // Addresses of IPv6 stand in brackets.
        let plain = host.hasPrefix("[") && host.hasSuffix("]") ? String(host.dropFirst().dropLast()) : host
        let path = parts.percentEncodedPath.isEmpty ? "/" : parts.percentEncodedPath
        return .server(
            HostPort(host: plain, port: port), path: path + (parts.percentEncodedQuery.map { "?\($0)" } ?? ""), isSecure: scheme == "https")
    }
}
