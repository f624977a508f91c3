import ClusterMetadata
import Environment
import NIOCore
import NIOPosix
import NameResolution
import Node
import NodeConfig
import SeaweedMQ
import TransportSecurity

/// Opens trial TLS connections after this node's certificates have changed, and reports the servers with which a new connection fails.
/// Open connections hide such a fault until the network is interrupted.
///
/// The node does not go back to its previous certificates. If all nodes get a new CA in one step, each is rejected until the others follow.
struct CertificateCheck: Sendable {
    struct Target: Sendable {
        /// For messages, and unique within the node.
        var name: String
        var host: String
        var port: Int
        var probe: @Sendable (any Channel) throws -> EventLoopFuture<ProbeOutcome>
    }

    let targets: @Sendable () -> [Target]
    /// Changes when the certificates do.
    let generation: @Sendable () -> Int
    /// How often a server that accepts the certificates is tried again. Nil: only after a change, and not at startup either.
    let interval: Duration?
    let remedy: String

    private static let tick: Duration = .seconds(1)
    private static let retryAfterRejection: Duration = .seconds(2)
    private static let retryWithoutVerdict: Duration = .seconds(10)
    private static let connectTimeout = TimeAmount.seconds(5)

    /// Checks until cancelled.
    func run(on node: Node) async {
        var due: [String: ContinuousClock.Instant] = [:]
        var rejections: [String: String] = [:]
        var checked = generation()
        while true {
            // The task is cancelled when the node stops.
            do { try await Task.sleep(for: Self.tick) } catch { return }
            let now = ContinuousClock.now
            let current = generation()
            let all = targets()
            let chosen = all.filter { target in current != checked || due[target.name].map { $0 <= now } ?? (interval != nil) }
            checked = current
            for (name, outcome) in await Self.probe(chosen) {
                switch outcome {
                case .accepted?:
                    due[name] = interval.map { now + $0 }
                    report(nil, of: name, in: &rejections, on: node)
                case .rejected(let cause)?:
                    due[name] = now + Self.retryAfterRejection
                    report(cause, of: name, in: &rejections, on: node)
                case .unknown?: due[name] = now + (rejections[name] == nil ? Self.retryWithoutVerdict : Self.retryAfterRejection)
                // A server that is down is another problem, which is reported elsewhere.
                case nil:
                    due[name] = now + Self.retryWithoutVerdict
                    report(nil, of: name, in: &rejections, on: node)
                }
            }
            for name in rejections.keys where !all.contains(where: { $0.name == name }) { report(nil, of: name, in: &rejections, on: node) }
        }
    }

    private func report(_ cause: String?, of name: String, in rejections: inout [String: String], on node: Node) {
        guard cause != rejections[name] else { return }
        rejections[name] = cause
        let problem = cause.map { NodeProblem(.certificateRejected, "TLS: a new connection to \(name) fails: \($0)", remedy: remedy) }
        node.problems.set("certificates with \(name)", problem)
        if let problem {
            node.environment.log(.error, "\(problem.text); \(remedy) [\(problem.kind.rawValue)]")
        } else {
            node.environment.log(.info, "TLS: the certificates no longer prevent a new connection to \(name)")
        }
    }

    /// - Returns: the outcome for each name; nil if there is no connection.
    private static func probe(_ targets: [Target]) async -> [(String, ProbeOutcome?)] {
        let probes = targets.map { target in
            let loop = MultiThreadedEventLoopGroup.singleton.next()
            let bootstrap = ClientBootstrap(group: loop).connectTimeout(connectTimeout)
            return bootstrap.connect(resolving: target.host, port: target.port, on: loop).flatMap { channel in
                do { return try target.probe(channel) } catch { return channel.close().map { ProbeOutcome.unknown } }
            }
        }
        var outcomes: [(String, ProbeOutcome?)] = []
        for (target, probe) in zip(targets, probes) {
            do { outcomes.append((target.name, try await probe.get())) } catch { outcomes.append((target.name, nil)) }
        }
        return outcomes
    }
}

extension CertificateCheck {
    /// Checks the other nodes. The interval finds what changes without a file, such as a CA that expires.
    init(_ peers: TLSPeers, of node: Node) {
        let addresses = node.dialableAddresses
        self.init(
            targets: {
                addresses.all.sorted { $0.key < $1.key }.map { other, endpoint in
                    Target(name: "node \(other)", host: endpoint.host, port: Int(endpoint.port)) { try peers.probe(other, on: $0) }
                }
            }, generation: { peers.generation }, interval: .seconds(60),
            remedy: "put the CAs of all nodes' certificates into `tls.ca` on every node, or restore the previous certificate files. "
                + "Replace a revoked certificate, with a new key. "
                + "If an upgrade caused this, start the previous release again, and replace the certificates of all nodes first")
    }

    /// Checks SeaweedMQ's brokers or filers. Their own connections explain a mismatch at startup.
    init(_ dialler: ReloadingDialler, seaweedServers addresses: [ServerAddress]) {
        let targets = addresses.map { address in
            Target(name: "SeaweedMQ at \(address)", host: address.host, port: address.port) {
                try dialler.current.get().probe(address.host, on: $0)
            }
        }
        self.init(
            targets: { targets }, generation: { dialler.generation }, interval: nil,
            remedy: "add the missing CA to `seaweedmq.tls.ca` or to SeaweedFS's security.toml, or restore the previous certificate files")
    }
}
