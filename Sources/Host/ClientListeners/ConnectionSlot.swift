/// A client's place within the connection limits. It is released when the socket has closed and the connection has ended, because either
/// may outlive the other. Confined to the socket's loop.
final class ConnectionSlot {
    private var hasSocket = true
    private var hasConnection = false
    private var release: (() -> Void)?

    init(release: @escaping () -> Void) { self.release = release }

    func connectionOpened() { hasConnection = true }

    func connectionEnded() {
        hasConnection = false
        releaseIfUnused()
    }

    func socketClosed() {
        hasSocket = false
        releaseIfUnused()
    }

    private func releaseIfUnused() {
        if !hasSocket, !hasConnection { release.take()?() }
    }
}
