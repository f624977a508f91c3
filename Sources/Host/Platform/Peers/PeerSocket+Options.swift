import Environment
import Glibc
import NIOCore

extension PeerSocket {
    /// Sets the options of a new connection.
    static func prepare(_ channel: any Channel) throws {
        guard let options = channel.syncOptions else { violated("setting a socket's options on its event loop must not fail") }
        func set(_ name: Int32, _ value: Int) throws {
            try options.setOption(.tcpOption(NIOBSDSocket.Option(rawValue: name)), value: value)
        }
        try set(TCP_NODELAY, 1)
        // A network partition causes no error. Heartbeats detect it on the control connection. The bulk connection can be idle for long, so
        // it relies on TCP keepalive.
        try set(Int32(TCP_USER_TIMEOUT), Int(PeerTiming.receiptMax.milliseconds))
        try options.setOption(.socketOption(.so_keepalive), value: 1)
        try set(TCP_KEEPIDLE, Int(PeerTiming.keepaliveIdle.components.seconds))
        try set(TCP_KEEPINTVL, 1)
    }

    static func buffers(_ limits: PeerLimits) -> PooledChannel.Buffers {
        PooledChannel.Buffers(readBytesMin: 4096, unsentBytesMax: max(1, limits.socketBytesMax))
    }
}
