import Foundation

/// Where a store's credentials come from. The variables and endpoints are those of AWS's SDKs.
///
/// Unlike the SDKs, Martlet has no chain of fallbacks: it contacts a metadata address only if the operator has chosen that source.
package enum CredentialSource: Hashable, Sendable {
    case fixed(StoreCredentials)
    /// A profile of a shared credentials file, and what it held at startup. The file is read again while it is in use.
    case file(path: String, profile: String, initial: StoreCredentials)
    /// AssumeRoleWithWebIdentity at the STS endpoint, with the token in a file.
    case webIdentity(endpoint: String, role: String, session: String, tokenFile: String)
    /// The credentials endpoint of ECS or EKS Pod Identity. The authorization token in the file has precedence.
    case container(url: String, token: String?, tokenFile: String?)
    /// EC2's instance metadata service, version 2.
    case instance(endpoint: String)

    /// The addresses of ECS's and EKS's agents.
    private static let containerHosts = ["169.254.170.2", "169.254.170.23", "[fd00:ec2::23]"]

    /// - Parameter variables: the environment variables that are not empty.
    package static func webIdentity(_ variables: [String: String], for address: StoreAddress, profile: StoreProfile? = nil)
        throws(StoreAddress.Problem) -> Self
    {
        guard let role = variables["AWS_ROLE_ARN"], let tokenFile = variables["AWS_WEB_IDENTITY_TOKEN_FILE"] else {
            throw StoreAddress.Problem(description: "it needs AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE")
        }
        let named = variables["AWS_ENDPOINT_URL_STS"] ?? variables["AWS_ENDPOINT_URL"] ?? profile?.endpoint(of: "sts")
        let endpoint = try base(named ?? "https://sts.\(address.region).\(StoreAddress.domain(of: address.region))")
        return .webIdentity(endpoint: endpoint, role: role, session: variables["AWS_ROLE_SESSION_NAME"] ?? "martlet", tokenFile: tokenFile)
    }

    package static func container(_ variables: [String: String]) throws(StoreAddress.Problem) -> Self {
        let relative = variables["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"].map { "http://\(containerHosts[0])\($0)" }
        guard let url = relative ?? variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] else {
            throw StoreAddress.Problem(description: "it needs AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or AWS_CONTAINER_CREDENTIALS_FULL_URI")
        }
        // Without TLS, the token and the credentials must not cross a network.
        guard let parts = URLComponents(string: url), let host = parts.host,
            parts.scheme == "https" || parts.scheme == "http" && (containerHosts.contains(host) || isLoopback(host))
        else { throw StoreAddress.Problem(description: "\(url) uses neither https, nor loopback, nor the address of ECS or EKS") }
        return .container(
            url: url, token: variables["AWS_CONTAINER_AUTHORIZATION_TOKEN"], tokenFile: variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"])
    }

    package static func instance(_ variables: [String: String]) throws(StoreAddress.Problem) -> Self {
        guard variables["AWS_EC2_METADATA_DISABLED"]?.lowercased() != "true" else {
            throw StoreAddress.Problem(description: "AWS_EC2_METADATA_DISABLED is true")
        }
        let usesIPv6 = variables["AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"]?.lowercased() == "ipv6"
        let standard = usesIPv6 ? "http://[fd00:ec2::254]" : "http://169.254.169.254"
        return .instance(endpoint: try base(variables["AWS_EC2_METADATA_SERVICE_ENDPOINT"] ?? standard))
    }

    /// A URL without its final slash.
    private static func base(_ url: String) throws(StoreAddress.Problem) -> String {
        guard let parts = URLComponents(string: url), ["http", "https"].contains(parts.scheme), parts.host?.isEmpty == false else {
            throw StoreAddress.Problem(description: "the endpoint \(url) is not of the form https://HOST:PORT")
        }
        return url.hasSuffix("/") ? String(url.dropLast()) : url
    }

    private static func isLoopback(_ host: String) -> Bool {
        let numbers = host.split(separator: ".", omittingEmptySubsequences: false).map { UInt8($0) }
        return host == "localhost" || host == "[::1]" || numbers.count == 4 && numbers[0] == 127 && !numbers.contains(nil)
    }

    /// Whether the source is on this machine's link, where a proxy cannot reach it.
    var isLinkLocal: Bool {
        switch self {
        case .container, .instance: true
        case .fixed, .file, .webIdentity: false
        }
    }
}
