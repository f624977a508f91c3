/// The endpoint, bucket and key prefix of an S3-compatible store.
package struct StoreAddress: Hashable, Sendable, CustomStringConvertible {
    /// Why the settings are not a valid address or source of credentials.
    package struct Problem: Error, Hashable, Sendable, CustomStringConvertible {
        package let description: String
    }

    /// Whether the bucket is part of the host name (virtual-hosted) or of the path.
    package enum Style: String, Sendable {
        /// Virtual-hosted for Amazon S3, and path-style for any other endpoint.
        case auto
        case virtual, path
    }

    package let bucket: String
    /// The prefix of all object names. Empty, or ends with a slash.
    package let prefix: String
    package let region: String
    let isSecure: Bool
    /// Includes the port if the endpoint has one.
    let host: String
    /// The URL path before an object's key. It includes the bucket unless the host name does.
    let path: String

    /// - Parameters:
    ///   - place: `s3://BUCKET/PREFIX`.
    ///   - endpoint: `http://HOST:PORT`; nil: Amazon's own.
    package init(_ place: String, endpoint: String?, region: String?, style: Style = .auto) throws(Problem) {
        guard place.hasPrefix("s3://") else { throw Problem(description: "it does not begin with s3://") }
        let parts = place.dropFirst(5).split(separator: "/", omittingEmptySubsequences: true)
        guard let bucket = parts.first.map(String.init), parts.allSatisfy({ $0.utf8.allSatisfy(Self.isPlain) }), !parts.contains("..")
        else {
            throw Problem(description: "a bucket and a prefix may contain only letters, digits, '.', '_' and '-'")
        }
        self.bucket = bucket
        prefix = parts.dropFirst().map { "\($0)/" }.joined()
        self.region = region ?? "us-east-1"
        guard self.region.utf8.allSatisfy(Self.isPlain) || endpoint?.isEmpty == false else {
            throw Problem(description: "\(self.region) is not the name of a region")
        }
        guard let endpoint, !endpoint.isEmpty else {
            isSecure = true
            // Amazon's wildcard certificate does not cover bucket names with a dot.
            let isHost = style != .path && !bucket.contains(".")
            host = (isHost ? "\(bucket)." : "") + "s3.\(self.region).\(Self.domain(of: self.region))"
            path = isHost ? "/" : "/\(bucket)/"
            return
        }
        let scheme = endpoint.lowercased().hasPrefix("https://") ? "https://" : "http://"
        guard endpoint.lowercased().hasPrefix(scheme) else {
            throw Problem(description: "the endpoint \(endpoint) does not begin with http:// or https://")
        }
        isSecure = scheme == "https://"
        let rest = endpoint.dropFirst(scheme.count).split(separator: "/", omittingEmptySubsequences: true)
        guard let host = rest.first, rest.count == 1, !host.contains("@") else {
            throw Problem(description: "the endpoint \(endpoint) is not of the form https://HOST:PORT")
        }
        // As in AWS's SDKs, the path is used where no host name can be formed, or where no certificate would cover it.
        let isAddress = host.hasPrefix("[") || host.allSatisfy { $0.isNumber || $0 == "." || $0 == ":" }
        let isLabel = bucket.allSatisfy { $0.isLowercase || $0.isNumber || $0 == "-" || $0 == "." && scheme == "http://" }
        let isHost = style == .virtual && !isAddress && isLabel
        self.host = isHost ? "\(bucket).\(host)" : String(host)
        path = isHost ? "/" : "/\(bucket)/"
    }

    /// The domain of Amazon's services in a region.
    static func domain(of region: String) -> String { region.hasPrefix("cn-") ? "amazonaws.com.cn" : "amazonaws.com" }

    static func isPlain(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"): true
        default: [UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "-")].contains(byte)
        }
    }

    package var description: String { "s3://\(bucket)/\(prefix) at \(isSecure ? "https" : "http")://\(host)" }
}
