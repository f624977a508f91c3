import Environment
import NIOCore
import PeerProtocol
import Replication
import Synchronization
import TestTraits
import Testing

@testable import Platform

@Suite(.realTime, .serialized) struct PeerMeshTests {
    @Test func threeNodesHearEachOther() async throws {
        let first = try await TestPeer(1)
        let second = try await TestPeer(2, peers: [first.address])
        let third = try await TestPeer(3, peers: [first.address, second.address])
        first.mesh.connect(to: second.address)
        let all = [first, second, third]
        for peer in all { try await peer.wait(for: "both others") { Set($0.connected).count == 2 } }
        for peer in all {
            for other in all where other !== peer {
                for lane in [PeerFrame.Lane.control, .bulk] { peer.say(0..<10, lane, to: other.node) }
            }
        }
        for peer in all {
            try await peer.wait(for: "what all say") { $0.numbers.values.reduce(0) { $0 + $1.count } == 40 }
            #expect(peer.now { $0.disconnected } == [])
        }
        for peer in all { try await peer.stop() }
    }

    /// After a pause, the kernel reports the timeouts of a peer's connections in any order.
    @Test(arguments: [PeerFrame.Lane.control, .bulk]) func aTimeoutOfAnyLaneIsReportedAsATimeout(lane: PeerFrame.Lane) async throws {
        let first = try await TestPeer(1)
        let second = try await TestPeer(2, peers: [first.address])
        try await first.wait(for: "the other") { $0.connected.count == 1 }
        first.say(0..<1, lane, to: second.node)
        try await second.wait(for: "a frame") { !$0.numbers.isEmpty }
        first.mesh.post { hub in
            if let socket = hub.open[PeerOutbox.Key(node: second.node, lane: lane)] { hub.timedOut(socket) }
        }
        try await first.wait(for: "the end of the link") { !$0.disconnected.isEmpty }
        #expect(first.now { $0.timedOut } == [second.node])
        for peer in [first, second] { try await peer.stop() }
    }

    @Test func aVoteOvertakesTheForwardedBytesThatWereQueuedBeforeIt() async throws {
        let loop = Mutex<(any EventLoop)?>(nil)
        let first = try await TestPeer(1) { configuration in
            configuration.started = { started in loop.withLock { $0 = started } }
        }
        let second = try await TestPeer(2, peers: [first.address])
        try await second.wait(for: "the forwarding connection") { heard in
            first.say(0..<1, .forwarding, to: second.node)
            return !heard.numbers.isEmpty
        }
        // On the thread of the sockets, so that nothing is sent until both are queued.
        let started = loop.withLock { $0 }
        try await #require(started).submit {
            first.say(1..<129, .forwarding, bytes: 64 << 10, to: second.node)
            first.say(0..<1, .control, to: second.node)
        }.get()
        try await second.wait(for: "all frames") { $0.bytes == 8 << 20 && $0.numbers["1 control"] == [0] }
        // The receiver reads 1 MiB from a connection at a time, and may begin twice with the other one.
        #expect(second.now { $0.bytesBeforeControl } <= 2 << 20)
        for peer in [first, second] { try await peer.stop() }
    }

    /// Each frame fills the socket's buffer, so NIO asks for the next one from within its flush.
    @Test func aVoteInterruptsForwardedBytesThatAreBeingSent() async throws {
        let loop = Mutex<(any EventLoop)?>(nil)
        let vote = Mutex<(@Sendable () -> Void)?>(nil)
        let sizes = Mutex<[Int]>([])
        let first = try await TestPeer(1) { configuration in
            configuration.limits.socketBytesMax = 4096
            configuration.started = { started in loop.withLock { $0 = started } }
            configuration.secure = { channel, _, _ in
                let observer = WriteObserver { bytes in
                    guard bytes >= 1000 else { return }
                    sizes.withLock { $0.append(bytes) }
                    vote.withLock { $0.take() }?()
                }
                try channel.pipeline.syncOperations.addHandler(observer)
            }
        }
        let second = try await TestPeer(2, peers: [first.address])
        try await second.wait(for: "the forwarding connection") { heard in
            first.say(0..<1, .forwarding, to: second.node)
            return !heard.numbers.isEmpty
        }
        // The handshakes are large too.
        sizes.withLock { $0 = [] }
        vote.withLock { $0 = { first.say(0..<1, .control, bytes: 1000, to: second.node) } }
        let started = loop.withLock { $0 }
        try await #require(started).submit { first.say(1..<9, .forwarding, bytes: 8000, to: second.node) }.get()
        try await second.wait(for: "all frames") { $0.bytes == 65_000 }
        let written = sizes.withLock { $0 }
        #expect(written.firstIndex { $0 < 8000 } == 1)
        for peer in [first, second] { try await peer.stop() }
    }

    @Test func heldFramesLeaveInOrderWhenTheyAreReleased() async throws {
        let first = try await TestPeer(1)
        let second = try await TestPeer(2, peers: [first.address])
        try await first.wait(for: "the other") { $0.connected.count == 1 }
        first.mesh.holdFrames()
        first.say(0..<200, bytes: 10, to: second.node)
        #expect(first.mesh.bytesQueued == 0)
        first.mesh.releaseFrames()
        first.say(200..<201, to: second.node)
        try await second.wait(for: "all notes") { $0.numbers["1 control"] == Array(0..<201) }
        for peer in [first, second] { try await peer.stop() }
    }

    /// The cores outlive the mesh. A queued frame would post a task to its loop, which has shut down.
    @Test func aStoppedMeshQueuesNothing() async throws {
        let first = try await TestPeer(1)
        let second = try await TestPeer(2, peers: [first.address])
        try await first.wait(for: "the other") { $0.connected.count == 1 }
        try await first.stop()
        for lane in PeerFrame.Lane.allCases { first.say(0..<1, lane, bytes: 100, to: second.node) }
        #expect(first.mesh.bytesQueued == 0)
        try await second.stop()
    }

    @Test func framesOfALaneArriveInOrderWhateverTheirSize() async throws {
        let first = try await TestPeer(1)
        let second = try await TestPeer(2, peers: [first.address])
        try await first.wait(for: "the other") { $0.connected.count == 1 }
        try await second.wait(for: "the other") { $0.connected.count == 1 }
        for (from, to) in [(first, second), (second, first)] {
            for part in 0..<20 as Range<UInt64> {
                from.say(part * 250..<part * 250 + 249, .bulk, bytes: Int(part) * 10, to: to.node)
                from.say(part * 250 + 249..<part * 250 + 250, .bulk, bytes: 2_000_000, to: to.node)
                from.say(part * 250..<part * 250 + 250, .control, to: to.node)
            }
        }
        for (from, to) in [(first, second), (second, first)] {
            try await to.wait(for: "all frames") { heard in heard.numbers.values.reduce(0) { $0 + $1.count } == 10_000 }
            for lane in [PeerFrame.Lane.control, .bulk] { #expect(to.numbers(from: from.node, lane) == Array(0..<5000), "\(lane)") }
        }
        try await first.stop()
        try await second.stop()
    }

    /// Only one of them knows where the other is; either of them may be the one that restarts.
    @Test(arguments: [true, false], [true, false]) func aNodeThatComesBackIsConnectedAgain(lowerDials: Bool, lowerRestarts: Bool)
        async throws
    {
        var lower = try await TestPeer(1)
        var upper = try await TestPeer(2, peers: lowerDials ? [] : [lower.address])
        if lowerDials { lower.mesh.connect(to: upper.address) }
        for directory in 2..<5 as Range<UInt64> {
            try await lower.wait(for: "the upper") { $0.connected.last == upper.introduction.voter }
            try await upper.wait(for: "the lower") { $0.connected.last == lower.introduction.voter }
            let (stays, goes) = lowerRestarts ? (upper, lower) : (lower, upper)
            let port = goes.mesh.port
            let gone = stays.now { $0.disconnected.count }
            try await goes.stop()
            try await stays.wait(for: "the end") { $0.disconnected.count == gone + 1 }
            let dials = lowerRestarts == lowerDials
            let back = try await TestPeer(goes.node.rawValue, directory: directory, port: port, peers: dials ? [stays.address] : [])
            if lowerRestarts { lower = back } else { upper = back }
        }
        try await lower.wait(for: "the upper") { $0.connected.last == upper.introduction.voter }
        lower.say(0..<1, to: upper.node)
        try await upper.wait(for: "a word") { $0.numbers == ["1 control": [0]] }
        try await lower.stop()
        try await upper.stop()
    }

    @Test func aChangedIntroductionReachesAllPeers() async throws {
        let first = try await TestPeer(1)
        let second = try await TestPeer(2, peers: [first.address])
        try await first.wait(for: "the other") { $0.connected.count == 1 }
        var news = first.introduction
        news.cluster = 77
        news.founders = [first.introduction.voter, second.introduction.voter]
        first.mesh.introduce(news)
        try await second.wait(for: "the news") { $0.introduced.last == news }
        // Who comes later hears nothing else.
        let third = try await TestPeer(3, peers: [first.address])
        try await third.wait(for: "the first") { $0.introduced == [news] }
        for peer in [first, second, third] { try await peer.stop() }
    }

    @Test func nodesOfTwoReleasesSpeakTheOlderVersion() async throws {
        let first = try await TestPeer(1) { $0.versions = 1...2 }
        let second = try await TestPeer(2, peers: [first.address])
        try await first.wait(for: "the other") { $0.connected.count == 1 }
        first.say(0..<1, to: second.node)
        try await second.wait(for: "a word") { $0.numbers.count == 1 }
        try await first.stop()
        try await second.stop()
    }

    @Test func aForgottenNodeIsDialledNoMore() async throws {
        let first = try await TestPeer(1)
        let second = try await TestPeer(2, peers: [first.address])
        try await second.wait(for: "the other") { $0.connected.count == 1 }
        second.mesh.forget(first.node)
        try await first.wait(for: "the end") { $0.disconnected.count == 1 }
        try await second.wait(for: "the end") { $0.disconnected.count == 1 }
        second.mesh.connect(to: first.address)
        try await second.wait(for: "the other again") { $0.connected.count == 2 }
        try await first.stop()
        try await second.stop()
    }

    /// The place where TLS will stand.
    @Test func theSecurityHandlerComesFirstInThePipeline() async throws {
        let secure: PeerMesh.Secure = { channel, isServer, peer in
            guard isServer == (peer == nil) else { throw ChannelError.operationUnsupported }
            try channel.pipeline.syncOperations.addHandler(Flipper())
        }
        let first = try await TestPeer(1) { $0.secure = secure }
        let second = try await TestPeer(2, peers: [first.address]) { $0.secure = secure }
        let open = try await TestPeer(3, peers: [first.address])
        try await first.wait(for: "the other") { $0.connected.count == 1 }
        first.say(0..<100, to: second.node)
        try await second.wait(for: "all words") { $0.numbers["1 control"] == Array(0..<100) }
        try await open.wait(for: "its refusal") { $0.logs.contains { $0.contains("node 1") } }
        #expect(open.now { $0.introduced.isEmpty })
        for peer in [first, second, open] { try await peer.stop() }
    }

    /// Turns all bits over, both ways.
    private final class Flipper: ChannelDuplexHandler {
        typealias InboundIn = ByteBuffer
        typealias InboundOut = ByteBuffer
        typealias OutboundIn = ByteBuffer
        typealias OutboundOut = ByteBuffer

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            context.fireChannelRead(wrapInboundOut(flipped(unwrapInboundIn(data))))
        }

        func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
            context.write(wrapOutboundOut(flipped(unwrapOutboundIn(data))), promise: promise)
        }

        private func flipped(_ bytes: ByteBuffer) -> ByteBuffer { ByteBuffer(bytes: bytes.readableBytesView.map { ~$0 }) }
    }
}

/// Reports the size of each write.
private final class WriteObserver: ChannelOutboundHandler {
    typealias OutboundIn = ByteBuffer

    private let willWrite: (Int) -> Void

    init(_ willWrite: @escaping (Int) -> Void) { self.willWrite = willWrite }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        willWrite(unwrapOutboundIn(data).readableBytes)
        context.write(data, promise: promise)
    }
}
