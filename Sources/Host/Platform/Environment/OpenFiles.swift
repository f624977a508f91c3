import Environment
import Glibc

/// The process's limit on open files and sockets.
package enum OpenFiles {
    /// Raises the soft limit to the hard limit. Shells and service managers default to 1024, for compatibility with old programs.
    /// - Returns: the limit now in effect.
    package static func raiseLimit() -> Int {
        var limit = limit()
        let now = limit.rlim_cur
        limit.rlim_cur = limit.rlim_max
        return Int(clamping: setrlimit(resource, &limit) == 0 ? limit.rlim_cur : now)
    }

    /// Bounds the descriptors that are reserved for the node's files, peers and operators, and denied to clients. The reserve is an eighth
    /// of the limit, clamped to this range, and at most half of the limit.
    private static let kept: ClosedRange<Int> = 128...1024

    /// The descriptors that clients and cached segment files may use.
    package static func unreserved(of limit: Int) -> Int { limit - min(limit / 2, max(kept.lowerBound, min(limit / 8, kept.upperBound))) }

    /// Checks whether a client connection has taken a reserved descriptor.
    /// - Returns: the limit on open files if it has; nil otherwise.
    package static func shortage(for socket: ConnectedSocket) -> Int? {
        let limit = Int(clamping: limit().rlim_cur)
        // The kernel assigns the lowest free descriptor, so its number shows how many are in use.
        return Int(socket.descriptor) >= unreserved(of: limit) ? limit : nil
    }

    private static let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)

    private static func limit() -> rlimit {
        var limit = rlimit()
        let status = getrlimit(resource, &limit)
        invariant(status == 0, "the system must report the limit of open files (errno \(errno))")
        return limit
    }
}
