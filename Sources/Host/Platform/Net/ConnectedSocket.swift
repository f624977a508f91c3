import Glibc
package import NIOCore
package import NIOPosix
import Synchronization

/// A connected, non-blocking TCP socket. It is closed at the latest when it is released.
package final class ConnectedSocket: Sendable {
    let localAddress: SocketAddress?
    let remoteAddress: SocketAddress?
    private let number: Atomic<Int32>

    /// Duplicates the socket of a channel that has read nothing. Call it on the channel's loop, and close the channel afterwards.
    init(of channel: any Channel) throws {
        let copy = try channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) { original in
            let copy = fcntl(original, F_DUPFD_CLOEXEC, 0)
            guard copy >= 0 else { throw IOError(errnoCode: errno, reason: "dup") }
            return copy
        }
        guard let copy else { throw ChannelError.ioOnClosedChannel }
        number = Atomic(copy)
        localAddress = channel.localAddress?.unmapped
        remoteAddress = channel.remoteAddress?.unmapped
    }

    deinit { close() }

    /// -1 once the socket is closed.
    var descriptor: Int32 { number.load(ordering: .relaxed) }
    var isOpen: Bool { descriptor >= 0 }

    /// Zero for a closed socket.
    package var timeSinceLastSend: Duration {
        var info = tcp_info()
        var size = socklen_t(MemoryLayout<tcp_info>.size)
        return getsockopt(descriptor, Int32(IPPROTO_TCP), TCP_INFO, &info, &size) == 0 ? .milliseconds(info.tcpi_last_data_sent) : .zero
    }

    /// Whether the kernel holds received bytes.
    var hasUnreadBytes: Bool {
        var count: Int32 = 0
        return ioctl(descriptor, UInt(FIONREAD), &count) == 0 && count > 0
    }

    /// The error that has broken the connection. Nil if there is none, or if a read or a write has returned it already.
    func takeError() -> IOError? {
        var code = Int32(0)
        var size = socklen_t(MemoryLayout<Int32>.size)
        guard getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &size) == 0, code != 0 else { return nil }
        return IOError(errnoCode: code, reason: "socket")
    }

    func close() {
        let descriptor = number.exchange(-1, ordering: .relaxed)
        if descriptor >= 0 { Glibc.close(descriptor) }
    }
}

extension ServerBootstrap {
    /// Makes NIO close its own channel for a socket.
    private struct HandedOver: Error {}

    /// Passes each accepted socket to `take`, instead of serving it on the listener's loop.
    /// - Parameter prepare: sets the socket's options.
    package func handOverSockets(
        prepare: (@Sendable (any Channel) throws -> Void)? = nil, to take: @escaping @Sendable (ConnectedSocket) -> Void
    ) -> Self {
        childChannelInitializer { channel in
            channel.eventLoop.makeCompletedFuture {
                try prepare?(channel)
                take(try ConnectedSocket(of: channel))
                throw HandedOver()
            }
        }
    }
}
