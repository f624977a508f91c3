import Environment
import NameResolution
import Node
import PeerCalls
import TransportSecurity

/// Soon after startup, asks other nodes to connect to this node's advertised addresses, and logs the problems that clients would hit later.
struct AddressCheck {
    let node: Node
    let addresses: [ClientAddress]

    /// The delay before each attempt. DNS names and published ports take a moment to become available.
    private static let pause: Duration = .seconds(3)
    /// This many attempts in a row must fail before an error is logged. The attempts rotate through the other nodes.
    private static let looks = 3
    /// A host name may lead to the node's former address for this long, so the attempts continue. Common DNS caches keep it for 30 s.
    private static let dnsCacheTime: Duration = .seconds(60)
    /// How long another node may take to probe all addresses.
    private static let patience: Duration = .seconds(30)

    /// Starts to probe other nodes' advertised addresses at their request.
    /// - Parameter certificate: presented to listeners that require a client certificate.
    /// - Returns: the task that owns all probes. Cancelling it cancels them.
    static func serveProbes(on node: Node, certificate: TLSFiles?) -> Task<Void, Never> {
        let visitor = AddressVisitor(
            own: node.configuration.id, clusterID: { [gateway = node.gateway] in "\(gateway.metadata.current.clusterID)" },
            certificate: certificate)
        // The buffer is bounded, because the node accepts one request per peer at a time.
        let (requests, queue) = AsyncStream.makeStream(of: ProbeRequest.self)
        node.addresses.setProber { queue.yield(ProbeRequest(addresses: $0, peer: $1, respond: $2)) }
        return Task { [environment = node.environment] in
            await withDiscardingTaskGroup { group in
                for await request in requests {
                    group.addTask { await probe(request, with: visitor, environment) }
                }
            }
        }
    }

    private struct ProbeRequest: Sendable {
        var addresses: [ClientAddress]
        var peer: NodeID
        var respond: @Sendable ([String]) -> Void
    }

    private static func probe(_ request: ProbeRequest, with visitor: AddressVisitor, _ environment: any NodeEnvironment) async {
        do {
            let troubles = try await visitor.troubles(at: request.addresses, of: request.peer)
            // A cancelled probe says nothing about the addresses.
            if !Task.isCancelled { request.respond(troubles) }
        } catch {
            environment.log(.warning, "cannot check the advertised addresses of node \(request.peer): \(error)")
            request.respond([])
        }
    }

    /// Returns when the node is found reachable, when all attempts are used, or when the task is cancelled.
    func run() async {
        guard !addresses.isEmpty else { return }
        var failure: AddressVerdict?
        var look = 0
        let usesDNS = addresses.contains { $0.endpoint.host != "localhost" && !HostResolver.isLiteral($0.endpoint.host) }
        let earliestError = ContinuousClock.now + (usesDNS ? max(Self.dnsCacheTime, node.configuration.leaderReturnDelay) : .zero)
        while look < Self.looks || ContinuousClock.now < earliestError {
            do { try await Task.sleep(for: Self.pause) } catch { return }
            let living = node.nodes.living
            guard !living.isEmpty else { continue }
            let peer = living[look % living.count]
            look += 1
            guard let troubles = await ask(peer), let verdict = AddressVerdict(addresses, troubles, by: peer) else { continue }
            if verdict.isReached {
                if let note = verdict.note { node.environment.log(.info, note) }
                return
            }
            failure = verdict
        }
        if let note = failure?.note { node.environment.log(.error, note) }
    }

    /// Nil if the peer does not respond in time, for example because it runs an older release.
    private func ask(_ peer: NodeID) async -> [String]? {
        let (responses, response) = AsyncStream.makeStream(of: [String].self)
        let forget = node.addresses.ask(peer, toTry: addresses) { response.yield($0) }
        let patience = Task {
            do { try await Task.sleep(for: Self.patience) } catch { return }
            response.finish()
        }
        defer {
            forget()
            patience.cancel()
        }
        return await responses.first { _ in true }
    }
}
