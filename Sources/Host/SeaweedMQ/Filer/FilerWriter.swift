import Environment
import Foundation
import Metrics
import NIOCore
import TransportSecurity

/// Writes small files through a filer's gRPC port, and through the next filer's if that fails. Confined to one event loop.
///
/// SeaweedMQ reads such a file only if its content is in its entry. An upload over HTTP would put the content on a volume.
final class FilerWriter {
    /// SeaweedFS's servers listen for gRPC this far above their HTTP port.
    private static let portDistance = 10_000

    /// HTTP addresses. A filer that fails moves to the end.
    private var filers: [ServerAddress]
    private var connections: [ServerAddress: BrokerConnection] = [:]
    /// One security.toml secures all gRPC ports, so the brokers' settings apply.
    private let tls: ReloadingDialler?
    private let requests: ConcurrencyLimit
    private let clock: any Environment.Clock
    private let loop: any EventLoop
    private let patience: PublisherTimeouts

    init(_ servers: SeaweedServers, clock: any Environment.Clock, on loop: any EventLoop, _ patience: PublisherTimeouts) {
        self.clock = clock
        self.loop = loop
        self.patience = patience
        filers = servers.filers
        tls = servers.brokerTLS
        requests = ConcurrencyLimit(patience.filerRequestsMax, on: loop)
    }

    /// Creates or replaces a file, and creates its directories. If every filer fails, the error has the reason for each.
    func write(_ content: [UInt8], as name: String, in directory: String, extended: [String: [UInt8]] = [:]) -> EventLoopFuture<Void> {
        let second = clock.wallTime.milliseconds / 1000
        var request = MQCreateRequest()
        request.directory = directory
        request.entry.name = name
        request.entry.content = Data(content)
        request.entry.extended = extended.mapValues { Data($0) }
        request.entry.attributes.size = UInt64(content.count)
        request.entry.attributes.mode = 0o644
        request.entry.attributes.created = second
        request.entry.attributes.modified = second
        return requests.run { [self, request] in send(request, to: filers[...], failures: []) }
    }

    private func send(_ request: MQCreateRequest, to untried: ArraySlice<ServerAddress>, failures: [String]) -> EventLoopFuture<Void> {
        guard let filer = untried.first else { return loop.makeFailedFuture(CallFailure(failures.joined(separator: "; "))) }
        let own = NIOLoopBound(self, eventLoop: loop)
        return create(request, at: filer).flatMapError { error in
            own.value.noteFailure(of: filer)
            let advice = (error as? CallFailure)?.isUnauthenticated == true ? " (\(SecurityMismatch.writeTokenRequired))" : ""
            let failure = "the filer at \(filer), on its gRPC port \(filer.port + Self.portDistance): \(error)\(advice)"
            return own.value.send(request, to: untried.dropFirst(), failures: failures + [failure])
        }
    }

    private func create(_ request: MQCreateRequest, at filer: ServerAddress) -> EventLoopFuture<Void> {
        guard let address = ServerAddress("[\(filer.host)]:\(filer.port + Self.portDistance)") else {
            return loop.makeFailedFuture(CallFailure("that is not a valid port"))
        }
        let connection =
            connections[filer]
            ?? BrokerConnection(address, tls: tls, BrokerMeters(), on: loop, patience, wasLost: false) { [self] _, _ in
                connections[filer] = nil
            }
        connections[filer] = connection
        return connection.ask("/filer_pb.SeaweedFiler/CreateEntry", request).flatMapThrowing { (response: MQCreateResponse) in
            guard response.error.isEmpty else { throw CallFailure(CallFailure.plain(response.error)) }
        }
    }

    private func noteFailure(of filer: ServerAddress) {
        Counter(label: "martlet_seaweedmq_filer_errors_total", dimensions: [("filer", filer.description)]).increment()
        filers.removeAll { $0 == filer }
        filers.append(filer)
    }
}
