import Storage

/// What a connection knows about its client.
extension Connection {
    /// The client's address without its port.
    package var address: String { GroupSession.address(remote) }

    /// Whether the client has named its library, or is recognized by its client id.
    package var isOfLibrary: Bool { clientSoftware != nil || groupSession?.client.isProven == true }

    /// False once the client has hung up. It may have repeated its requests elsewhere, so they must not be retried.
    package var isAwaited: Bool { isOpen && !input.hasHungUp }

    /// See ``RequestStream/abandonment``.
    var abandonment: Abandonment { input.abandonment }
}
