import ClusterMetadata
import Environment
import Gateway
import NameResolution
import Node
import NodeConfig
import PeerCalls
import TransportSecurity

/// Asks other nodes to connect to this node's advertised addresses. A node that they cannot reach logs that, and gives up leading.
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

    init(node: Node, addresses: [ClientAddress], _ options: ServeOptions) {
        self.node = node
        let shared = Set(BrokerConfigs.singleAddressListeners.value(in: options.node.settings).map { $0.uppercased() })
        self.addresses = Self.probed(among: addresses, shared: shared)
    }

    /// - Parameter shared: the single-address listeners. Any node may respond there, which would hide that all direct addresses are wrong.
    static func probed(among addresses: [ClientAddress], shared: Set<String>) -> [ClientAddress] {
        let direct = addresses.filter { !shared.contains($0.endpoint.listener) }
        return direct.isEmpty ? addresses : direct
    }

    /// Starts to probe other nodes' advertised addresses at their request.
    /// - Parameter certificate: presented to listeners that require a client certificate.
    /// - Returns: the task that owns all probes. Cancelling it cancels them.
    static func serveProbes(on node: Node, certificate: TLSFiles?) -> Task<Void, Never> {
        let visitor = AddressVisitor(
            own: node.configuration.id, metadata: { [gateway = node.gateway] in gateway.metadata.current },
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

    /// Returns when all of the node's addresses are found to work, or when the task is cancelled.
    func run() async {
        guard !addresses.isEmpty else { return }
        let began = ContinuousClock.now
        let usesDNS = addresses.contains { $0.endpoint.host != "localhost" && !HostResolver.isLiteral($0.endpoint.host) }
        let settled = began + max(Self.dnsCacheTime, node.configuration.leaderReturnDelay)
        let earliestError = usesDNS ? settled : began
        var contact = await checkAtStart(earliestError: earliestError)
        if contact == nil { contact = await awaitContact() }
        if let contact { await recheckListeners(contact.listeners, earliestError: earliestError, settled: settled) }
    }

    /// Nil if the task is cancelled.
    private func awaitContact() async -> AddressVerdict? {
        while true {
            do { try await Task.sleep(for: Self.pause * Self.looks) } catch { return nil }
            // If no node is reachable from the others, the addresses are meant for another network.
            let states = conditions.current.addresses
            guard let peer = node.nodes.living.filter({ states[$0] == .reached }).randomElement() else { continue }
            guard let verdict = await verdict(of: peer), verdict.isReached else { continue }
            publish(verdict.listeners, isConfirmed: false)
            node.environment.log(.info, "node \(peer) now reaches this node at its advertised address")
            return verdict
        }
    }

    /// A failure that is not confirmed costs the node no leadership. If it would count against the node, balancing waits for the result.
    /// - Returns: whether a confirmed failure counts against the node.
    @discardableResult
    private func publish(_ listeners: [String: Bool], isConfirmed: Bool) -> Bool {
        let own = node.configuration.id
        var assumed = conditions.current
        assumed.addresses[own] = .reached
        assumed.listeners[own] = listeners
        let counts = assumed.wronglyAdvertised(in: node.gateway.metadata.current).contains(own)
        conditions.note(counts && !isConfirmed ? .unchecked : .reached, listeners: listeners.filter { $0.value || isConfirmed }, of: own)
        return counts && isConfirmed
    }

    /// Repeats the check while some listeners fail, because they count against the node if they work on the others.
    /// - Parameter settled: from then on, a listener that works on no node is taken to be meant for another network.
    private func recheckListeners(_ first: [String: Bool], earliestError: ContinuousClock.Instant, settled: ContinuousClock.Instant) async {
        var results = first
        var attempts = 1
        var hasLogged = false
        while results.values.contains(false) {
            let isEarly = ContinuousClock.now < settled
            do { try await Task.sleep(for: isEarly ? Self.pause : Self.pause * Self.looks) } catch { return }
            let known = conditions.current
            let failed = results.filter { !$0.value }.keys.sorted()
            let peers = node.nodes.living.filter { peer in isEarly || failed.contains { known.listeners[peer]?[$0] == true } }
            guard let peer = peers.randomElement(), let verdict = await verdict(of: peer) else { continue }
            results.merge(verdict.listeners) { $0 || $1 }
            attempts += 1
            let counts = publish(results, isConfirmed: attempts >= Self.looks && ContinuousClock.now >= earliestError)
            guard counts, !hasLogged else { continue }
            hasLogged = true
            node.environment.log(
                .error,
                "node \(peer) cannot reach this node on \(failed.joined(separator: ", ")), although the other nodes are reached there, so "
                    + "they lead in its place; correct advertised, or open that address (docs/operate/addresses.md) [listener_missing]")
        }
    }

    private var conditions: ConditionTable { node.gateway.liveCluster.conditionTable }

    /// An operator may have corrected the addresses since the start.
    private func verdict(of peer: NodeID) async -> AddressVerdict? {
        let record = node.gateway.metadata.current.nodes[node.configuration.id]
        let current = addresses.map {
            ClientAddress(record?.endpoint(listener: $0.endpoint.listener) ?? $0.endpoint, speaksTLS: $0.speaksTLS)
        }
        return await ask(peer, toTry: current).flatMap { AddressVerdict(current, $0, by: peer) }
    }

    /// - Returns: nil unless the node was found reachable.
    private func checkAtStart(earliestError: ContinuousClock.Instant) async -> AddressVerdict? {
        conditions.note(isCheckingAddress: true)
        defer { conditions.note(isCheckingAddress: false) }
        var failure: AddressVerdict?
        var look = 0
        while look < Self.looks || ContinuousClock.now < earliestError {
            do { try await Task.sleep(for: Self.pause) } catch { return nil }
            let living = node.nodes.living
            guard !living.isEmpty else { continue }
            let peer = living[look % living.count]
            look += 1
            guard let verdict = await verdict(of: peer) else { continue }
            if verdict.isReached {
                if let note = verdict.note { node.environment.log(.info, note) }
                publish(verdict.listeners, isConfirmed: false)
                return verdict
            }
            failure = verdict
            if look >= Self.looks { conditions.note(.unreachable, of: node.configuration.id) }
        }
        if let note = failure?.note { node.environment.log(.error, note) }
        return nil
    }

    /// Nil if the peer does not respond in time, for example because it runs an older release.
    private func ask(_ peer: NodeID, toTry addresses: [ClientAddress]) async -> [String]? {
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
