import Glibc
import NIOCore
import NIOPosix
public import TransportSecurity

/// Why a connection could not be established, or why it ended.
public enum ConnectFailure: Error, Hashable, Sendable {
    /// The host name cannot be resolved.
    case unknownHost(String)
    /// The host is reachable, but nothing listens on the port.
    case refused
    /// The connection attempt timed out.
    case silent(milliseconds: Int64?)
    case noRoute
    case tls(TLSRefusal)
    /// Any other error, with the system's description.
    case other(String)

    public init(_ error: any Error) {
        switch error {
        case let error as IOError: self.init(error.errnoCode)
        case let error as NIOConnectionError: self.init(error)
        case let error as ChannelError: self.init(error)
        default: self = TLSRefusal(error).map { .tls($0) } ?? .other("\(error)")
        }
    }

    private init(_ error: NIOConnectionError) {
        if let last = error.connectionErrors.last {
            self.init(last.error)
        } else if error.dnsAError != nil || error.dnsAAAAError != nil {
            self = .unknownHost(error.host)
        } else {
            self = .other("no address of \(error.host) could be reached")
        }
    }

    private init(_ error: ChannelError) {
        switch error {
        case .connectTimeout(let amount): self = .silent(milliseconds: amount.nanoseconds / 1_000_000)
        case .ioOnClosedChannel, .alreadyClosed, .eof: self = .other("the connection is closed")
        default: self = .other("\(error)")
        }
    }

    private init(_ code: CInt) {
        switch code {
        case ECONNREFUSED: self = .refused
        case ECONNRESET, EPIPE: self = .other("the connection was reset")
        case EHOSTUNREACH, ENETUNREACH: self = .noRoute
        case ETIMEDOUT: self = .silent(milliseconds: nil)
        default: self = .other(String(cString: strerror(code)))
        }
    }
}

extension ConnectFailure: CustomStringConvertible {
    /// The cause, with a hint on what to check.
    public var description: String {
        switch self {
        case .unknownHost(let host): "the host name \(host) cannot be resolved"
        case .refused: "connection refused; is a node running there?"
        case .silent(let time): "no response\(time.map { " within \($0) ms" } ?? ""); check the address and any firewall in between"
        case .noRoute: "no route to host"
        case .tls(let refusal): "\(refusal)"
        case .other(let words): words
        }
    }
}
