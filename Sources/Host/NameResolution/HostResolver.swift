package import NIOCore
package import NIOPosix

/// The look-up for one attempt to connect. It begins at once. If DNS fails or is slow, it returns the name's last addresses.
package struct HostResolver: Resolver, Sendable {
    package struct Resolution: Sendable {
        /// They have port 0.
        package var addresses: [SocketAddress]
        /// Whether they come from an earlier look-up.
        package var isStale: Bool
    }

    /// How long to wait for DNS before using the last addresses. Well below the shortest connect timeout, which is that of peers.
    private static let patience = TimeAmount.milliseconds(200)

    private let promise: EventLoopPromise<Resolution>

    package var resolution: EventLoopFuture<Resolution> { promise.futureResult }

    package init(_ host: String, on loop: any EventLoop, table: HostTable = .shared) {
        let promise = loop.makePromise(of: Resolution.self)
        self.promise = promise
        if case .success(let addresses) = SystemLookup.addresses(of: host, onlyLiteral: true) {
            promise.succeed(Resolution(addresses: addresses, isStale: false))
            return
        }
        // Only the first completion of a promise counts.
        @Sendable func useLastAddresses() {
            if let addresses = table.lastAddresses(of: host) { promise.succeed(Resolution(addresses: addresses, isStale: true)) }
        }
        let ticket = table.resolve(host) { outcome in
            loop.execute {
                if case .failure = outcome { useLastAddresses() }
                promise.completeWith(outcome.map { Resolution(addresses: $0, isStale: false) }.mapError { $0 as any Error })
            }
        }
        let timer = loop.scheduleTask(in: Self.patience) { useLastAddresses() }
        promise.futureResult.whenComplete { _ in
            timer.cancel()
            table.cancel(ticket, of: host)
        }
    }

    /// Whether a host is an IP address, which needs no DNS.
    package static func isLiteral(_ host: String) -> Bool {
        if case .success = SystemLookup.addresses(of: host, onlyLiteral: true) { true } else { false }
    }

    package func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> { addresses(.inet, port: port) }

    package func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> { addresses(.inet6, port: port) }

    package func cancelQueries() { promise.fail(HostLookupError("DNS has not responded", isTemporary: true)) }

    private func addresses(_ family: NIOBSDSocket.ProtocolFamily, port: Int) -> EventLoopFuture<[SocketAddress]> {
        resolution.flatMapThrowing { resolution in
            // The port may come from another machine, and NIO traps on one that is out of range.
            guard UInt16(exactly: port) != nil else { throw HostLookupError("\(port) is not a port", isTemporary: false) }
            return resolution.addresses.filter { $0.protocol == family }.map { address in
                var address = address
                address.port = port
                return address
            }
        }
    }
}

extension ClientBootstrap {
    /// Connects through a ``HostResolver``.
    /// - Parameter loop: the event loop with which the bootstrap was created.
    package func connect(resolving host: String, port: Int, on loop: any EventLoop) -> EventLoopFuture<any Channel> {
        resolver(HostResolver(host, on: loop)).connect(host: host, port: port)
    }
}
