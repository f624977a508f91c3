package import Environment
import Synchronization

/// The expiry dates of the node's TLS certificates. The TLS layer registers a callback for them. Without TLS the result is empty.
package final class NodeCertificates: Sendable {
    /// Unoptimised code wraps a bare closure in another thunk each time that it is read from a `Mutex`, until the stack overflows.
    private struct Source: Sendable {
        var ends: @Sendable () -> [String: WallTime] = { [:] }
    }

    private let source = Mutex(Source())

    init() {}

    ///
    /// - Parameter ends: returns the expiry date for each file. Called on every query.
    package func setExpirySource(by ends: @escaping @Sendable () -> [String: WallTime]) { source.withLock { $0.ends = ends } }

    /// The expiry dates of the certificates in use, by file.
    package var ends: [String: WallTime] { source.withLock { $0 }.ends() }
}
