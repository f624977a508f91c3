import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

/// A client's end of one connection at a time. Requests are pipelined, and the byte stream may be split anywhere.
///
/// Every request gets exactly one response, in order, unless the connection closes first. In that case its result is unknown.
final class ClientLink {
    private struct Outstanding {
        var correlationID: Int32
        var apiKey: ApiKey
        var version: Int16
        /// Receives the response body, or nil if the connection closed first.
        var done: (ByteBuffer?, SimulatedWorld) throws(SimulationFailure) -> Void
    }

    /// The time in nanoseconds within which every request must get a response once the faults are over.
    private static let owedWithin: Int64 = 5_000_000_000

    private let client: Int
    private let name: String
    private var random: SeededRandom
    private var connection: UInt64?
    /// The node incarnation at the other end; nil until the connection is established.
    private(set) var peer: NodeKey?
    private var lastArrival: Int64 = 0
    /// When the client last closed this link's connection; negative if never.
    private(set) var hungUpAt: Int64 = -1
    private var outstanding: [Outstanding] = []
    private var waitingSince: Int64 = 0
    private var patienceEnds: Int64 = 0
    private var inbound = ByteBuffer()
    private var outbound = ByteBuffer()
    private var nextCorrelation: Int32 = 1
    private var writer = WireWriter()
    private(set) var answers = 0
    private(set) var lastResponseVersion: Int16?
    /// Whether the client has named its library on this connection.
    private var isIntroduced = false

    /// - Parameter name: the client id; nil generates a unique one.
    init(client: Int, name: String? = nil, random: SeededRandom) {
        self.client = client
        self.name = name ?? "client-\(client)"
        self.random = random
    }

    /// Whether the link is neither connected nor connecting.
    var isClosed: Bool { connection == nil }

    /// The number of requests in flight.
    var openCount: Int { outstanding.count }

    func leads(_ number: UInt64) -> Bool { number == connection }

    func open(to node: Int, _ world: SimulatedWorld) {
        guard connection == nil else { return }
        // A load balancer chooses the node behind a single address.
        let node = world.profile.hasSingleAddress ? Int.random(in: 0..<world.profile.nodes, using: &random) : node
        connection = world.connect(client, to: node)
        beginWaiting(world)
        lastArrival = 0
    }

    private func beginWaiting(_ world: SimulatedWorld) {
        waitingSince = world.queue.now
        patienceEnds = waitingSince + world.profile.traffic.patience.nanosecondsSaturating
    }

    /// Closes the connection if a response or the connection attempt has timed out.
    func hangUpIfOverdue(_ world: SimulatedWorld) {
        guard connection != nil, world.queue.now >= patienceEnds, peer == nil || !outstanding.isEmpty else { return }
        if let peer, let asked = outstanding.first, let due = world.responsesDue, world.lives(peer) {
            // The faults are over, the connection is up and the node is running, so a missing response is a bug.
            // An impatient client's timeout is shorter than a held heartbeat or a waiting fetch.
            let deadline = max(due + Self.owedWithin, waitingSince + Traffic().patience.nanosecondsSaturating)
            guard patienceEnds < deadline else {
                let what = "\(asked.apiKey) v\(asked.version)"
                return world.fail(SimulationFailure(.liveness, "client \(client): node \(peer.node) does not answer \(what)"))
            }
            patienceEnds = deadline
            return
        }
        hangUp(world)
    }

    func hangUp(_ world: SimulatedWorld) {
        hungUpAt = world.queue.now
        if let connection, let peer { world.disconnect(connection, from: peer, notBefore: lastArrival) }
        drop(world)
    }

    private func drop(_ world: SimulatedWorld) {
        connection = nil
        peer = nil
        isIntroduced = false
        inbound = ByteBuffer()
        outbound = ByteBuffer()
        let lost = outstanding
        outstanding = []
        for request in lost { world.check { () throws(SimulationFailure) in try request.done(nil, world) } }
    }

    // MARK: - Requests

    /// Queues a request in a random one of `versions`. ``flush(_:)`` sends it. The connection must be established.
    /// - Parameters:
    ///   - clientID: overrides the client id for this request.
    ///   - done: receives the response, or nil if the connection closed first.
    func ask<Message: RequestMessage>(
        _ request: Message, _ versions: ClosedRange<Int16>, as clientID: String? = nil, _ world: SimulatedWorld,
        done: @escaping (Message.Response?, SimulatedWorld) throws(SimulationFailure) -> Void
    ) {
        invariant(peer != nil, "a client asks once its connection stands")
        if outstanding.isEmpty { beginWaiting(world) }
        let version = Int16.random(in: versions, using: &random)
        do throws(ProtocolError) {
            let frame = try request.frame(correlationId: nextCorrelation, clientId: clientID ?? name, version: version, with: &writer)
            guard let joined = frame.joined() else { violated("a request has no file regions") }
            outbound.writeImmutableBuffer(joined)
        } catch {
            violated("a request encodes: \(error)")
        }
        outstanding.append(
            Outstanding(correlationID: nextCorrelation, apiKey: Message.apiKey, version: version) {
                [client] (bytes, world) throws(SimulationFailure) in
                guard let bytes else { return try done(nil, world) }
                let answer: Message.Response
                do throws(ProtocolError) {
                    answer = try Message.Response.decode(bytes, version: version)
                } catch {
                    throw SimulationFailure(
                        .safety, "client \(client): the answer to \(Message.apiKey) v\(version) does not decode: \(error)")
                }
                try done(answer, world)
            })
        nextCorrelation += 1
    }

    /// Queues an ApiVersions request that names the client's library, once per connection.
    func introduce(as software: String, version: String, _ world: SimulatedWorld) {
        guard !isIntroduced else { return }
        isIntroduced = true
        ask(
            ApiVersionsRequest.with {
                $0.clientSoftwareName = software
                $0.clientSoftwareVersion = version
            }, 3...4, world
        ) { _, _ in }
    }

    /// Sends all queued requests, in one piece or split at random points.
    func flush(_ world: SimulatedWorld) {
        guard let connection, let peer else { return }
        while outbound.readableBytes > 0 {
            let length = random.chance(0.7) ? outbound.readableBytes : Int.random(in: 1...outbound.readableBytes, using: &random)
            guard let piece = outbound.readSlice(length: length) else { return }
            lastArrival = max(lastArrival, world.queue.now + world.network.clientDelay())
            // Copy the bytes, because the leader writes the offset into the bytes that it gets.
            world.queue.post(at: lastArrival, .toNode(peer, connection: connection, ByteBuffer(bytes: piece.readableBytesView)))
        }
        outbound = ByteBuffer()
    }

    // MARK: - Responses

    func connected(to key: NodeKey) { peer = key }

    func closed(_ world: SimulatedWorld) { drop(world) }

    func received(_ bytes: ByteBuffer, _ world: SimulatedWorld) throws(SimulationFailure) {
        let number = connection
        inbound.writeImmutableBuffer(bytes)
        while let length = inbound.getInteger(at: inbound.readerIndex, as: Int32.self), inbound.readableBytes >= Int(length) + 4 {
            inbound.moveReaderIndex(forwardBy: 4)
            guard let frame = inbound.readSlice(length: Int(length)) else { return }
            try answer(frame, world)
            guard number == connection else { return }
        }
    }

    private func answer(_ frame: ByteBuffer, _ world: SimulatedWorld) throws(SimulationFailure) {
        var frame = frame
        guard let id = frame.readInteger(as: Int32.self), !outstanding.isEmpty else {
            throw SimulationFailure(.safety, "client \(client): an answer to nothing")
        }
        let asked = outstanding.removeFirst()
        guard id == asked.correlationID else {
            throw SimulationFailure(
                .safety, "client \(client): answer \(id) came, \(asked.correlationID) (\(asked.apiKey) v\(asked.version)) was next")
        }
        if asked.apiKey.responseHeaderVersion(asked.version) >= 1 { frame.moveReaderIndex(forwardBy: 1) }
        beginWaiting(world)
        answers += 1
        lastResponseVersion = asked.version
        try asked.done(frame, world)
    }
}
