package import Environment
import Synchronization

/// The expiry dates of the node's TLS certificates. The TLS layer registers a callback for them. Without TLS the result is empty.
package final class NodeCertificates: Sendable {
    private let source = Mutex<@Sendable () -> [String: WallTime]>({ [:] })

    init() {}

    ///
    /// - Parameter ends: returns the expiry date for each file. Called on every query.
    package func setExpirySource(by ends: @escaping @Sendable () -> [String: WallTime]) { source.withLock { $0 = ends } }

    /// The expiry dates of the certificates in use, by file.
    package var ends: [String: WallTime] { source.withLock { $0 }() }
}
