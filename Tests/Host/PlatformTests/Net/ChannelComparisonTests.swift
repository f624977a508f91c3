import Environment
import Glibc
import NIOCore
import NIOPosix
import Synchronization
import TestTraits
import Testing

@testable import Platform

/// Plays the same random socket events against NIO's channel and ``PooledChannel``, on real sockets.
@Suite(.realTime) struct ChannelComparisonTests {
    @Test(arguments: seeds) func aPooledChannelBehavesLikeNIOs(seed: Int) async throws {
        let note: Comment = "repeat with: MARTLET_SEEDS=\(seed)..\(seed) swift test --filter aPooledChannelBehavesLikeNIOs"
        let (script, pool) = (SocketScript(seed: UInt64(seed)), LoopPool(cores: 1, processors: 1))
        let ofNIO = try await BlockingClient.onThread { try ScriptPlayer.play(script, on: pool, isPooled: false) }
        let pooled = try await BlockingClient.onThread { try ScriptPlayer.play(script, on: pool, isPooled: true) }
        #expect(ofNIO.allSatisfy { !$0.contains("never") }, note)
        #expect(pooled == ofNIO, note)
        try await pool.shutdown()
    }

    private static let seeds: ClosedRange<Int> = {
        let ends = getenv("MARTLET_SEEDS").map { String(cString: $0).split(separator: ".").compactMap { Int($0) } } ?? []
        return ends.count == 2 && ends[0] <= ends[1] ? ends[0]...ends[1] : 0...47
    }()
}

/// What happens to one connection.
private struct SocketScript {
    enum Step {
        case send(bytes: Int)
        /// One urgent byte, which is no part of the stream, and then these bytes.
        case sendUrgent(followedBy: Int)
        case write(bytes: Int)
        case setAutoRead(Bool)
    }

    enum Ending: CaseIterable { case halfClose, close, reset }

    struct Round {
        var steps: [Step]
        /// Whether the loop is blocked meanwhile, so that it finds all events at once.
        var isFrozen: Bool
    }

    let allowsHalfClosure: Bool
    let ending: Ending
    /// The client ends the connection at the end of the last round.
    private(set) var rounds: [Round] = []

    init(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        allowsHalfClosure = random.chance(0.5)
        ending = Ending.allCases[Int.random(in: 0..<Ending.allCases.count, using: &random)]
        let count = Int.random(in: 1...5, using: &random)
        for round in 1...count {
            var steps = (0..<Int.random(in: 1...4, using: &random)).map { _ in Self.step(mayWrite: round < count, using: &random) }
            // One at most, because a second urgent byte makes an unread one part of the stream.
            if random.chance(0.4) {
                let step = Step.sendUrgent(followedBy: Self.size(using: &random))
                steps.insert(step, at: Int.random(in: 0...steps.count, using: &random))
            }
            rounds.append(Round(steps: steps, isFrozen: random.chance(0.6)))
        }
    }

    private static func step(mayWrite: Bool, using random: inout SeededRandom) -> Step {
        if random.chance(0.25) { return .setAutoRead(random.chance(0.3)) }
        if mayWrite, random.chance(0.3) { return .write(bytes: Int.random(in: 1...200_000, using: &random)) }
        return .send(bytes: size(using: &random))
    }

    /// Often exactly as much as a read buffer holds. The kernel can buffer a whole round.
    private static func size(using random: inout SeededRandom) -> Int {
        random.chance(0.3) ? 256 << Int.random(in: 0...4, using: &random) : Int.random(in: 1...6000, using: &random)
    }
}

/// Records what a channel reports to its pipeline.
private final class ChannelRecorder: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer

    struct Record {
        var channel: (any Channel)?
        var bytes = ByteBuffer()
        var events: [String] = []
    }

    private let record = Mutex(Record())
    var current: Record { record.withLock { $0 } }

    func channelActive(context: ChannelHandlerContext) { record.withLock { [channel = context.channel] in $0.channel = channel } }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data)
        record.withLock { _ = $0.bytes.writeImmutableBuffer(bytes) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .inputClosed? = event as? ChannelEvent { note("input closed") }
    }

    func channelInactive(context: ChannelHandlerContext) { note("inactive") }

    private func note(_ event: String) { record.withLock { $0.events.append("\(event) after \($0.bytes.readableBytes) bytes") } }
}

/// Acts as both ends of a connection. It blocks, so it needs a thread of its own.
private final class ScriptPlayer {
    private let recorder: ChannelRecorder
    private let channel: any Channel
    private var client: BlockingClient?
    private var sent = ByteBuffer()
    private var written = ByteBuffer()
    private var writes: [EventLoopFuture<Void>] = []
    private var log: [String] = []

    /// - Returns: what both ends have observed. A line with "never" is a wait that has timed out.
    static func play(_ script: SocketScript, on pool: LoopPool, isPooled: Bool) throws -> [String] {
        let recorder = ChannelRecorder()
        let bootstrap = ServerBootstrap(group: pool.connector)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.socketOption(.so_sndbuf), value: 65536)
        let buffers = PooledChannel.Buffers(readBytesMin: 256, unsentBytesMax: 65536)
        let serving =
            if isPooled {
                bootstrap.handOverSockets(to: { socket in
                    pool.cores[0].adopt(socket, buffers: buffers) { try $0.pipeline.syncOperations.addHandler(recorder) }
                })
            } else {
                bootstrap.childChannelInitializer { $0.pipeline.addHandler(recorder) }
            }
        let listener = try serving.bind(host: "127.0.0.1", port: 0).wait()
        let player = try ScriptPlayer(port: try #require(listener.localAddress?.port), recorder: recorder)
        try listener.close().wait()
        return try player.play(script)
    }

    private init(port: Int, recorder: ChannelRecorder) throws {
        self.recorder = recorder
        client = try BlockingClient(port: port)
        _ = BlockingClient.wait { recorder.current.channel != nil }
        channel = try #require(recorder.current.channel)
    }

    private func play(_ script: SocketScript) throws -> [String] {
        try channel.setOption(.allowRemoteHalfClosure, value: script.allowsHalfClosure).wait()
        for (number, round) in script.rounds.enumerated() {
            let isLast = number == script.rounds.count - 1
            try run(isFrozen: round.isFrozen) {
                for step in round.steps { try perform(step) }
                if isLast { try end(script.ending) }
            }
            // Without half-closure, even a channel that has paused reads a closed connection to its end.
            if !isLast || script.allowsHalfClosure { try perform(.setAutoRead(true)) }
            expect("all bytes arrive") { recorder.current.bytes == sent }
            if !isLast { try readWritten() }
        }
        expect("the end arrives") { !recorder.current.events.isEmpty }
        if script.allowsHalfClosure, script.ending != .reset { try respondAfterEnd(isRead: script.ending == .halfClose) }
        expect("the channel closes") { recorder.current.events.last?.hasPrefix("inactive") == true }
        return log + recorder.current.events
    }

    private func run(isFrozen: Bool, _ body: () throws -> Void) rethrows {
        guard isFrozen else { return try body() }
        let (frozen, thawed) = (Semaphore(), Semaphore())
        channel.eventLoop.execute {
            frozen.signal()
            thawed.wait()
        }
        frozen.wait()
        defer { thawed.signal() }
        try body()
    }

    private func perform(_ step: SocketScript.Step) throws {
        switch step {
        case .send(let count):
            let bytes = ByteBuffer(repeating: UInt8(truncatingIfNeeded: sent.readableBytes), count: count)
            try client?.send(bytes)
            sent.writeImmutableBuffer(bytes)
        case .sendUrgent(let count):
            try client?.sendUrgentByte()
            try perform(.send(bytes: count))
        case .write(let count):
            let bytes = ByteBuffer(repeating: UInt8(truncatingIfNeeded: count), count: count)
            writes.append(channel.writeAndFlush(IOData.byteBuffer(bytes)))
            written.writeImmutableBuffer(bytes)
        case .setAutoRead(let reads):
            // It fails only if the channel has closed, which the recorder notes.
            _ = channel.setOption(.autoRead, value: reads)
        }
    }

    private func end(_ ending: SocketScript.Ending) throws {
        if ending == .halfClose { return try client?.halfClose() ?? () }
        if ending == .reset { client?.resetOnClose() }
        client = nil
    }

    private func readWritten() throws {
        let bytes = client?.receive(bytes: written.readableBytes)
        log.append(bytes == written ? "the client has read \(written.readableBytes) bytes" : "the client never reads what was written")
        for write in writes { try write.wait() }
        (written, writes) = (ByteBuffer(), [])
        expect("the channel is writable") { channel.isWritable }
    }

    /// A client that has closed its socket resets the connection when it gets the bytes.
    private func respondAfterEnd(isRead: Bool) throws {
        try perform(.write(bytes: 1000))
        guard isRead else { return }
        try readWritten()
        try channel.close().wait()
    }

    private func expect(_ what: String, _ condition: () -> Bool) {
        log.append(BlockingClient.wait(until: condition) ? what : "never: \(what)")
    }
}
