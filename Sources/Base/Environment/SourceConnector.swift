package import NIOCore

/// Opens connections to the brokers of another Kafka-compatible cluster, the source of a mirror. Thread-safe.
package protocol SourceConnector: Sendable {
    /// Starts to resolve the address, connect and authenticate. Does not block.
    /// - Parameters:
    ///   - responseBytesMax: a larger response closes the connection before it is buffered.
    ///   - closed: called at most once, on any thread, after the last response: the attempt failed, or the connection ended.
    func connect(
        to address: SourceAddress, security: SourceSecurity, responseBytesMax: Int, closed: @escaping @Sendable (SourceFailure) -> Void
    ) -> any SourceConnection
}

/// One connection to a broker. Calls do not block, and are not concurrent.
package protocol SourceConnection: AnyObject, Sendable {
    /// Sends a request after all earlier ones, as soon as the connection is authenticated. Every request must have a response.
    /// - Parameters:
    ///   - frame: the length, the header and the body. Its correlation id is positive, so the connection can use others to authenticate.
    ///   - response: gets the header and the body, on any thread, in request order. It is not called if the connection closes first.
    func send(_ frame: ByteBuffer, response: @escaping @Sendable (ByteBuffer) -> Void)
    /// Has no effect on a closed connection. The broker may still process the requests that were sent.
    func close()
}

/// Where a broker of the source listens.
package struct SourceAddress: Hashable, Sendable, CustomStringConvertible {
    package var host: String
    package var port: Int

    package init(host: String, port: Int) {
        self.host = host
        self.port = port
    }

    /// Parses `HOST:PORT` or `[IPv6]:PORT`.
    package init?(_ text: some StringProtocol) {
        guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[text.index(after: colon)...]), port > 0 else { return nil }
        var host = text[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]") { host = host.dropFirst().dropLast() }
        guard !host.isEmpty else { return nil }
        self.init(host: String(host), port: Int(port))
    }

    package var description: String {
        guard importedNamespace == nil else { return host }
        return host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
    }
}

/// The TLS and SASL settings for a source. Only the ``SourceConnector`` interprets them.
///
/// They hold the contents of certificates and keys, not paths, because every node connects. Any value may be a secret, so printing the
/// settings shows only their names.
package struct SourceSecurity: Hashable, Sendable, CustomStringConvertible, CustomReflectable {
    /// By the names of Kafka's client settings. Empty for plaintext without authentication.
    package var settings: [String: String]

    package init(_ settings: [String: String] = [:]) { self.settings = settings }

    package var description: String { "[\(settings.keys.sorted().joined(separator: ", "))]" }
    package var customMirror: Swift.Mirror { Swift.Mirror(self, children: []) }
}

/// Why a request to the source has no usable response.
package struct SourceFailure: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Kind: Hashable, Sendable {
        /// The name does not resolve, the connection failed or ended, or there is no broker for the request.
        case unreachable
        case timedOut
        /// The TLS handshake failed, or the source rejected the credentials or denied access.
        case denied
        /// The source lacks the API, or the versions that are needed.
        case unsupported
        case invalidResponse
        /// The address leads to a cluster other than the expected one.
        case wrongCluster
    }

    package var kind: Kind
    /// For operators. It names the address, and contains no secret.
    package var description: String
    /// Whether the request may have reached the source, which may then process it even after this failure.
    package var wasSent = false

    package init(_ kind: Kind, _ description: String) {
        self.kind = kind
        self.description = description
    }
}
