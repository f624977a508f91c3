import GroupCoordinator
import Storage

/// What a connection knows about its client.
extension Connection {
    /// The client's address without its port.
    package var address: String { GroupSession.address(remote) }

    /// Whether the client is a library that is known not to half-close.
    package var isOfLibrary: Bool { traits.contains(.neverHalfCloses) }

    /// False once the client has hung up. It may have repeated its requests elsewhere, so they must not be retried.
    package var isAwaited: Bool { isOpen && !input.hasHungUp }

    /// See ``RequestStream/abandonment``.
    var abandonment: Abandonment { input.abandonment }
}
