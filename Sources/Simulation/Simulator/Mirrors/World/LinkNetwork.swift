import Environment
import KafkaProtocol
import NIOCore
import Synchronization

/// The connections of applications and mirrors to both clusters. Those that a node opens cross the link, and suffer its faults.
///
/// As with TCP, a connection delivers in order or breaks, and what was sent may arrive after the sender has given up.
final class LinkNetwork {
    private final class Stream {
        let cluster: LinkedCluster
        let node: Int
        /// Nil for an application.
        let dialer: (cluster: LinkedCluster, key: NodeKey)?
        /// Nil once the dialer expects nothing more.
        var closed: (@Sendable (SourceFailure) -> Void)?
        var responses: [@Sendable (ByteBuffer) -> Void] = []
        var number: UInt64?
        var acceptor: NodeKey?
        var unsent: [ByteBuffer] = []
        var inbound = ByteBuffer()
        /// When the last bytes arrive, in each direction.
        var arrivals = (request: Instant.origin, response: Instant.origin)

        init(to node: Int, of cluster: LinkedCluster, from dialer: (LinkedCluster, NodeKey)?) {
            self.cluster = cluster
            self.node = node
            self.dialer = dialer
        }
    }

    /// Holds back the link's traffic.
    struct Stall {
        var until: Instant
        var holdsRequests = true
        var holdsResponses = true
        /// The index of the only node whose incoming connections stall.
        var node: Int?
    }

    private unowned let pair: ClusterPair
    private let calls = SimulatedConnector.Calls()
    private var streams: [Int: Stream] = [:]
    var stalls: [Stall] = []
    /// Added to each delay on the link.
    var extraDelay = Duration.zero
    /// While this is positive, the link refuses connections.
    private var cuts = 0

    init(_ pair: ClusterPair) { self.pair = pair }

    var applicationConnector: SimulatedConnector { SimulatedConnector(calls: calls, dialer: nil) }

    func connector(for key: NodeKey, of cluster: LinkedCluster) -> SimulatedConnector {
        SimulatedConnector(calls: calls, dialer: .init(isSource: cluster === pair.source, key: key))
    }

    // MARK: - Faults

    func cut() {
        cuts += 1
        reset { $0.dialer != nil }
    }

    func restore() { cuts -= 1 }

    /// Closes the connections of processes that have ended.
    func closeOrphans() { reset { stream in stream.dialer.map { !$0.cluster.world.lives($0.key) } ?? false } }

    private func reset(where isAffected: (Stream) -> Bool) {
        for (id, stream) in streams.filter({ isAffected($0.value) }).sorted(by: { $0.key < $1.key }) {
            report("was reset", to: stream)
            hangUp(id)
        }
    }

    // MARK: - From the dialer

    func carryOutCalls() {
        for (id, call) in calls.take() {
            switch call {
            case .connect(let address, let dialer, let closed): connect(id, to: address, from: dialer, closed: closed)
            case .send(let frame, let response):
                guard let stream = streams[id] else { continue }
                stream.responses.append(response)
                // Copy the bytes, because a leader writes the offset into those that it gets.
                stream.unsent.append(ByteBuffer(bytes: frame.readableBytesView))
                flush(stream)
            case .close:
                streams[id]?.closed = nil
                hangUp(id)
            }
        }
    }

    private func connect(
        _ id: Int, to address: SourceAddress, from dialer: SimulatedConnector.Dialer?, closed: @escaping @Sendable (SourceFailure) -> Void
    ) {
        for cluster in pair.clusters where dialer == nil || cuts == 0 {
            guard let node = cluster.addresses.firstIndex(of: address) else { continue }
            let stream = Stream(to: node, of: cluster, from: dialer.map { ($0.isSource ? pair.source : pair.target, $0.key) })
            stream.closed = closed
            stream.number = cluster.world.connect(0, to: node)
            streams[id] = stream
            return
        }
        pair.after(.milliseconds(1)) { closed(SourceFailure(.unreachable, "there is no route to \(address)")) }
    }

    private func flush(_ stream: Stream) {
        guard let number = stream.number, let key = stream.acceptor else { return }
        if let dialer = stream.dialer, !dialer.cluster.world.lives(dialer.key) { return }
        for frame in exchange(&stream.unsent, with: []) {
            if let dialer = stream.dialer, let api = frame.getInteger(at: 4, as: Int16.self).flatMap(ApiKey.init(rawValue:)) {
                pair.note("link: \(dialer.cluster) node \(dialer.key.node) sends \(api) to node \(stream.node)")
            }
            stream.arrivals.request = max(stream.arrivals.request, arrival(on: stream, \.holdsRequests))
            stream.cluster.world.queue.post(at: stream.arrivals.request.nanoseconds, .toNode(key, connection: number, frame))
        }
    }

    private func hangUp(_ id: Int) {
        guard let stream = streams.removeValue(forKey: id), let number = stream.number, let key = stream.acceptor else { return }
        stream.cluster.world.disconnect(number, from: key, notBefore: stream.arrivals.request.nanoseconds)
    }

    private func arrival(on stream: Stream, _ holds: (Stall) -> Bool) -> Instant {
        guard stream.dialer != nil else { return pair.now + pair.random.duration(upTo: .milliseconds(1)) }
        let start = stalls.filter { holds($0) && ($0.node ?? stream.node) == stream.node }.reduce(pair.now) { max($0, $1.until) }
        return start + extraDelay + pair.random.duration(upTo: pair.profile.linkDelay)
    }

    // MARK: - From the broker

    private func stream(_ number: UInt64, of cluster: LinkedCluster) -> Stream? {
        streams.values.first { $0.number == number && $0.cluster === cluster }
    }

    func accepted(_ number: UInt64, by key: NodeKey, of cluster: LinkedCluster) {
        guard let stream = stream(number, of: cluster) else { return cluster.world.disconnect(number, from: key, notBefore: 0) }
        stream.acceptor = key
        flush(stream)
    }

    func received(_ bytes: ByteBuffer, on number: UInt64, of cluster: LinkedCluster) {
        guard let stream = stream(number, of: cluster) else { return }
        stream.inbound.writeImmutableBuffer(bytes)
        while let frame = stream.inbound.readLengthPrefixedSlice(as: Int32.self) {
            guard !stream.responses.isEmpty else { return pair.fail("the \(cluster) has sent a response without a request") }
            let respond = stream.responses.removeFirst()
            deliver(on: stream) { if stream.closed != nil { respond(ByteBuffer(bytes: frame.readableBytesView)) } }
        }
        stream.inbound.discardReadBytes()
    }

    func closed(_ number: UInt64, of cluster: LinkedCluster) {
        guard let stream = stream(number, of: cluster) else { return }
        stream.number = nil
        deliver(on: stream) { [self] in report("was closed", to: stream) }
    }

    private func deliver(on stream: Stream, _ action: @escaping () -> Void) {
        stream.arrivals.response = max(stream.arrivals.response, arrival(on: stream, \.holdsResponses))
        pair.after(stream.arrivals.response - pair.now, action)
    }

    private func report(_ what: String, to stream: Stream) {
        stream.closed.take()?(SourceFailure(.unreachable, "the connection to \(stream.cluster.addresses[stream.node]) \(what)"))
    }
}

/// Records the calls of a node or an application. ``LinkNetwork`` carries them out after the current event.
struct SimulatedConnector: SourceConnector {
    struct Dialer {
        var isSource: Bool
        var key: NodeKey
    }

    enum Call {
        case connect(SourceAddress, Dialer?, closed: @Sendable (SourceFailure) -> Void)
        case send(ByteBuffer, response: @Sendable (ByteBuffer) -> Void)
        case close
    }

    final class Calls: Sendable {
        private let waiting = Mutex<[(connection: Int, call: Call)]>([])
        private let lastID = Atomic(0)

        func makeID() -> Int { lastID.add(1, ordering: .relaxed).newValue }
        func add(_ call: Call, on connection: Int) { waiting.withLock { $0.append((connection, call)) } }
        func take() -> [(connection: Int, call: Call)] { waiting.withLock { exchange(&$0, with: []) } }
    }

    private final class Handle: SourceConnection {
        let calls: Calls
        let id: Int

        init(_ calls: Calls) {
            self.calls = calls
            id = calls.makeID()
        }

        func send(_ frame: ByteBuffer, response: @escaping @Sendable (ByteBuffer) -> Void) {
            calls.add(.send(frame, response: response), on: id)
        }

        func close() { calls.add(.close, on: id) }
    }

    let calls: Calls
    let dialer: Dialer?

    func connect(
        to address: SourceAddress, security: SourceSecurity, responseBytesMax: Int, closed: @escaping @Sendable (SourceFailure) -> Void
    ) -> any SourceConnection {
        let handle = Handle(calls)
        calls.add(.connect(address, dialer, closed: closed), on: handle.id)
        return handle
    }
}
