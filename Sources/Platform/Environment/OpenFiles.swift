import Environment
import Glibc
public import NIOCore
import NIOPosix

/// How many files and sockets this process may have open. One that has none left cannot write what clients were promised, and ends.
public enum OpenFiles {
    /// Lets the process have as many as the system allows it at all: shells and service managers begin with 1024, for the sake of old programs.
    /// - Returns: how many those are.
    public static func raiseLimit() -> Int {
        var limit = limit()
        let now = limit.rlim_cur
        limit.rlim_cur = limit.rlim_max
        return Int(clamping: setrlimit(resource, &limit) == 0 ? limit.rlim_cur : now)
    }

    /// How many are for the node's own files, for other nodes and for operators: connections of clients get none of them. An eighth of all within these
    /// bounds, and never more than half.
    private static let kept: ClosedRange<UInt> = 128...1024

    /// Says whether a connection of a client has come so far.
    /// - Returns: how many files and sockets there may be; nil if there is room.
    public static func shortage(for connection: any Channel) throws -> Int? {
        let limit = UInt(limit().rlim_cur)
        // The system gives each the lowest number that is free.
        let number = try connection.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) { $0 } ?? 0
        let own = min(limit / 2, max(kept.lowerBound, min(limit / 8, kept.upperBound)))
        return UInt(number) >= limit - own ? Int(clamping: limit) : nil
    }

    private static let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)

    private static func limit() -> rlimit {
        var limit = rlimit()
        let status = getrlimit(resource, &limit)
        invariant(status == 0, "the system must report the limit of open files (errno \(errno))")
        return limit
    }
}
