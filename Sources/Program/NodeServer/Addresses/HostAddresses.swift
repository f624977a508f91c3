import NIOCore
import NIOPosix
import NameResolution

/// Resolves host names for the node's logic, which cannot use DNS itself.
enum HostAddresses {
    static func find(of host: String, done: @escaping @Sendable (Result<[String], any Error>) -> Void) {
        HostResolver(host, on: MultiThreadedEventLoopGroup.singleton.any()).resolution.whenComplete { result in
            done(result.map { $0.addresses.compactMap(\.ipAddress) })
        }
    }
}
