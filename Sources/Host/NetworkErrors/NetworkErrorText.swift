import Glibc
import NIOCore
import NIOPosix

/// Describes socket errors in terms that an operator can act on.
package enum NetworkErrorText {
    /// Why a socket could not listen, and what to do about it. `option` is the flag that chooses the address.
    package static func advice(_ error: any Error, option: String) -> String {
        guard let code = (error as? IOError)?.errnoCode else {
            return error is SocketAddressError || error is SocketAddressError.UnknownHost
                ? "the host name cannot be resolved on this machine: choose a local address, or 0.0.0.0 for all, with \(option)"
                : "\(error)"
        }
        return switch code {
        case EADDRINUSE: "the address is in use: is another node running? Stop it, or choose another address with \(option)"
        case EADDRNOTAVAIL: "this machine has no such address: choose a local address, or 0.0.0.0 for all, with \(option)"
        case EACCES: "permission denied: ports below 1024 need a privilege; choose a higher port with \(option)"
        default: "\(error)"
        }
    }

    /// Why a connection attempt failed. If several addresses were tried, this is the first one's error.
    package static func cause(_ error: any Error) -> String {
        switch error {
        case let error as NIOConnectionError: error.connectionErrors.first.map { cause($0.error) } ?? "the host name cannot be resolved"
        case ChannelError.connectTimeout: "no response"
        case let error as IOError:
            switch error.errnoCode {
            case ECONNREFUSED: "connection refused"
            case EHOSTUNREACH, ENETUNREACH: "no route to host"
            // NIO's own description would begin with the name of the failed operation.
            default: String(cString: strerror(error.errnoCode)).lowercased()
            }
        default: "\(error)"
        }
    }

    /// Whether the connection was refused: the host is reachable, but nothing listens. With several addresses, all must have refused.
    package static func isRefusal(_ error: any Error) -> Bool {
        switch error {
        case let error as NIOConnectionError: !error.connectionErrors.isEmpty && error.connectionErrors.allSatisfy { isRefusal($0.error) }
        case let error as IOError: error.errnoCode == ECONNREFUSED
        default: false
        }
    }

    /// Whether an error only means that the peer has closed the connection.
    package static func isDisconnect(_ error: any Error) -> Bool {
        guard let code = (error as? IOError)?.errnoCode else { return false }
        return code == ECONNRESET || code == EPIPE
    }
}
