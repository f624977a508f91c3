import Environment
import Glibc
import NIOCore

extension PeerSocket {
    /// Sets the options of a new connection.
    static func prepare(_ channel: any Channel, _ limits: PeerLimits) throws {
        guard let options = channel.syncOptions else { violated("setting a socket's options on its event loop must not fail") }
        func set(_ name: Int32, _ value: Int) throws {
            try options.setOption(.tcpOption(NIOBSDSocket.Option(rawValue: name)), value: value)
        }
        try set(TCP_NODELAY, 1)
        // A network partition causes no error. Heartbeats detect it on the control connection. The bulk connection can be idle for long, so
        // it relies on TCP keepalive.
        let milliseconds = Int(limits.receiptMax.milliseconds)
        try set(Int32(TCP_USER_TIMEOUT), milliseconds)
        try options.setOption(.socketOption(.so_keepalive), value: 1)
        try set(TCP_KEEPIDLE, max(1, Int(idleTime(limits).milliseconds) / 1000))
        try set(TCP_KEEPINTVL, 1)
    }

    /// When keepalive probes begin. Well above `receiptMax`, so that the time of a timeout tells lost data from a lost probe.
    static func idleTime(_ limits: PeerLimits) -> Duration { limits.receiptMax * 2 }

    static func buffers(_ limits: PeerLimits) -> PooledChannel.Buffers {
        PooledChannel.Buffers(readBytesMin: 4096, unsentBytesMax: max(1, limits.socketBytesMax))
    }
}
