import Environment
package import PeerCalls
import Replication

/// Finds out whether a client that lost the connection of its group members is still running. Confined to its core.
///
/// A proxy or a NAT may have dropped that one connection because it was idle. A process that dies loses its other connections at the same
/// time, on every node. A process that still runs connects again to continue fetching.
package final class ClientTracer: CorePart {
    /// How long other nodes have to respond, besides the round trip. A node that does not respond counts as knowing none of the clients.
    private static let timeout: Duration = .milliseconds(300)

    package let runtime: CoreRuntime
    private let localNode: LocalNode
    private let liveCluster: LiveCluster
    private let peerClient: any PeerClient
    private let connections: CoreConnections
    /// Connections without members that clients have closed recently.
    private var latestCloses = LatestCloses()

    init(runtime: CoreRuntime, localNode: LocalNode, liveCluster: LiveCluster, peerClient: any PeerClient, connections: CoreConnections) {
        self.runtime = runtime
        self.connections = connections
        self.localNode = localNode
        self.liveCluster = liveCluster
        self.peerClient = peerClient
    }

    package static func part(of core: GatewayCore) -> ClientTracer { core.clientTracer }

    /// A client has closed a connection that no member used.
    func noteClose(of connection: Connection, at now: Instant) { latestCloses.note(ClientPlace(connection), at: now) }

    /// What this core knows of each client.
    package func traces(of clients: [LostClient]) -> [ClientTrace] {
        let now = runtime.now
        guard let longest = clients.map(\.ago).max() else { return [] }
        var latest: [ClientPlace: Duration] = [:]
        for connection in connections.all where now - connection.openedAt <= longest {
            let client = ClientPlace(connection)
            latest[client] = min(now - connection.openedAt, latest[client] ?? longest)
        }
        return clients.map { lost in
            ClientTrace(
                hasLostOthers: latestCloses.contain(lost.client, around: now + (.zero - lost.ago)),
                isBack: latest[lost.client].map { $0 <= lost.ago } ?? false)
        }
    }

    /// Asks all cores and all other nodes. `done` gets what is known of each client, in the order of `clients`.
    func search(for clients: [LostClient], _ done: @escaping ([ClientTrace]) -> Void) {
        let nodes = liveCluster.living.filter { $0 != localNode.id }
        let search = ClientSearch(clients.count, open: localNode.coreCount + nodes.count, done)
        for index in 0..<localNode.coreCount {
            on(index, { tracer, done in done(tracer.traces(of: clients)) }, done: { search.add($0) })
        }
        guard !nodes.isEmpty else { return }
        for node in nodes {
            let call = ClientTracesCall(clients: clients)
            search.cancellations.append(runtime.ask({ peerClient.send(call, to: node, done: $0) }) { search.add($0 ?? []) })
        }
        let timer = runtime.setTimer(at: runtime.now + Self.timeout + liveCluster.roundTrips.allowance(for: nodes)) { search.end() }
        search.cancellations.append { [unowned runtime] in runtime.cancelTimer(timer) }
    }
}

/// Combines the traces that cores and nodes return.
private final class ClientSearch {
    /// Cancel the requests and the timer.
    var cancellations: [() -> Void] = []
    private var found: [ClientTrace]
    private var open: Int
    private let done: ([ClientTrace]) -> Void

    init(_ count: Int, open: Int, _ done: @escaping ([ClientTrace]) -> Void) {
        found = Array(repeating: ClientTrace(), count: count)
        self.open = open
        self.done = done
    }

    func add(_ traces: [ClientTrace]) {
        for (position, trace) in zip(found.indices, traces) {
            found[position].hasLostOthers = found[position].hasLostOthers || trace.hasLostOthers
            found[position].isBack = found[position].isBack || trace.isBack
        }
        open -= 1
        if open == 0 { end() }
    }

    func end() {
        open = 0
        for cancel in cancellations { cancel() }
        cancellations = []
        done(found)
    }
}
