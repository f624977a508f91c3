package import Authentication
import Environment
import Foundation

/// Which OAUTHBEARER tokens a listener accepts, and where it gets the keys that verify them.
package struct TokenKeyOptions {
    package enum Place: Equatable {
        case file(String)
        case server(HostPort, path: String, isSecure: Bool)
    }

    package let tokens: ProviderTokens
    package let place: Place
    /// The configured URL without its secrets, for log messages.
    package let address: String
    /// A file with the CAs that may issue the provider's certificate; nil for the system's trusted CAs.
    package var authorities: String?
    /// The password of that file, if it is a PKCS#12 store.
    package var authoritiesPassword: String?
    /// A file with the bearer token that requests for the keys carry; nil: they carry none.
    package var bearerTokenFile: String?
    package var refresh: Duration
    /// The range of the delay before a retry. The delay doubles after each failure.
    package var backoff: ClosedRange<Duration>

    /// - Returns: nil unless the address is a valid file, http or https URL.
    static func place(_ address: String) -> Place? {
        guard let parts = URLComponents(string: address), let scheme = parts.scheme?.lowercased(), parts.user == nil else { return nil }
        if scheme == "file" { return parts.host ?? "" == "" && parts.path.hasPrefix("/") ? .file(parts.path) : nil }
        guard scheme == "https" || scheme == "http", let host = parts.host, !host.isEmpty else { return nil }
        guard let port = UInt16(exactly: parts.port ?? (scheme == "https" ? 443 : 80)) else { return nil }
        // IPv6 addresses are enclosed in brackets.
        let plain = host.hasPrefix("[") && host.hasSuffix("]") ? String(host.dropFirst().dropLast()) : host
        let path = parts.percentEncodedPath.isEmpty ? "/" : parts.percentEncodedPath
        return .server(
            HostPort(host: plain, port: port), path: path + (parts.percentEncodedQuery.map { "?\($0)" } ?? ""), isSecure: scheme == "https")
    }
}
