import Environment
import NIOCore
import NIOHPACK
import NIOHTTP1
import NIOHTTP2
import NIOPosix
import SwiftProtobuf
import Synchronization

@testable import SeaweedMQ

/// A broker and a filer in this process, with topics of two partitions. Records are on disk when a test says so.
final class StandIn: Sendable {
    enum Mood {
        case well
        /// Answers an opening with this error.
        case refuses(String)
        case endsOpening(status: String)
        /// Ends the stream when it gets a record.
        case endsStream(status: String)
        case wantsToEnd
        case isSilent
        case dropsConnection
        case numbersBackwards
        case talksNonsense
    }

    struct Disk {
        var mood = Mood.well
        var hasTopic = true
        /// The broker finds its filer after it has failed this many checks. A request about a topic crashes it until then.
        var checksUntilReady = 0
        var hasCrashed = false
        var leader = ""
        /// Where the partitions begin. Not in order: nobody promises that.
        var ranges: [Int32] = [1260, 0]
        var generation: Int64 = 1_798_147_000_000_000_000
        var makings = 0
        var openings = 0
        var userAgents: Set<String> = []
        /// By range's beginning: what is in memory, and the files.
        var buffers: [Int32: [MQPublishRequest.Record]] = [:]
        var files: [Int32: [(name: String, highest: Int64?, content: ByteBuffer)]] = [:]
        var next: [Int32: Int64] = [:]
    }

    let disk = Mutex(Disk())
    private let clock = TestClock()
    private let servers: [any Channel]
    private let brokerConnections = Mutex<[any Channel]>([])

    init(streamsMax: Int = 100) async throws {
        let group = MultiThreadedEventLoopGroup.singleton
        let box = Box()
        let broker = try await ServerBootstrap(group: group).childChannelInitializer { channel in
            box.owner.brokerConnections.withLock { $0.append(channel) }
            var configuration = NIOHTTP2Handler.ConnectionConfiguration()
            configuration.initialSettings = [HTTP2Setting(parameter: .maxConcurrentStreams, value: streamsMax)]
            return channel.configureHTTP2Pipeline(mode: .server, connectionConfiguration: configuration, streamConfiguration: .init()) {
                stream in
                stream.eventLoop.makeCompletedFuture {
                    try stream.pipeline.syncOperations.addHandler(BrokerCall(box.owner, connection: channel))
                }
            }.map { _ in }
        }.bind(host: "127.0.0.1", port: 0).get()
        let filer = try await ServerBootstrap(group: group).childChannelInitializer { channel in
            channel.pipeline.configureHTTPServerPipeline().flatMapThrowing {
                try channel.pipeline.syncOperations.addHandler(FilerRequest(box.owner))
            }
        }.bind(host: "127.0.0.1", port: 0).get()
        servers = [broker, filer]
        disk.withLock { $0.leader = "127.0.0.1:\(broker.localAddress!.port!)" }
        box.set(self)
    }

    /// Returns when nobody listens any more.
    func stop() async throws { for server in servers { try await server.close() } }

    /// Also ends the open streams, which would otherwise poll the filer until the last test of the process has ended.
    func close() { for channel in servers + brokerConnections.withLock({ $0 }) { channel.close(promise: nil) } }

    var broker: ServerAddress { ServerAddress("127.0.0.1:\(servers[0].localAddress!.port!)")! }
    var filer: ServerAddress { ServerAddress("127.0.0.1:\(servers[1].localAddress!.port!)")! }

    /// - Parameter first: addresses that come before the stand-in's own, as brokers and as filers.
    func publisher(_ patience: PublisherTimeouts = .short, after first: [ServerAddress] = []) -> SeaweedPublisher {
        let servers = SeaweedServers(brokers: first + [broker], filers: first + [filer])
        return SeaweedPublisher(servers, clock: clock, on: MultiThreadedEventLoopGroup.singleton.next(), patience)
    }

    /// Streams that open afterwards never time out for lack of progress, however busy the machine is.
    func stopClock() { clock.isStopped.store(true, ordering: .relaxed) }

    /// Writes what the broker has in memory into files, as SeaweedMQ does.
    func write() {
        clock.seconds.add(5, ordering: .relaxed)
        disk.withLock { disk in
            for (partition, records) in disk.buffers.sorted(by: { $0.key < $1.key }) where !records.isEmpty {
                let begin = disk.next[partition, default: 0] - Int64(records.count)
                var content = ByteBuffer()
                for (index, record) in records.enumerated() {
                    var entry = MQLogEntry()
                    (entry.timeNs, entry.offset) = (record.timeNs, begin + Int64(index))
                    let bytes: [UInt8] = (try? entry.serializedBytes()) ?? []
                    content.writeInteger(UInt32(bytes.count))
                    content.writeBytes(bytes)
                }
                let highest = begin > 0 ? begin + Int64(records.count) - 1 : nil
                disk.files[partition, default: []].append((RecordTimes.name(records[0].timeNs), highest, content))
                disk.buffers[partition] = []
            }
        }
    }

    /// The servers' handlers are made before the stand-in is.
    private final class Box: Sendable {
        private let value = Mutex<StandIn?>(nil)
        var owner: StandIn { value.withLock { $0! } }
        func set(_ standIn: StandIn) { value.withLock { $0 = standIn } }
    }
}

final class TestClock: Environment.Clock {
    let seconds = Atomic<Int64>(0)
    let isStopped = Atomic(false)
    var now: Instant { isStopped.load(ordering: .relaxed) ? .origin : Instant(nanoseconds: Int64(NIODeadline.now().uptimeNanoseconds)) }
    /// Begins at 2026-12-24 21:29:35.
    var wallTime: WallTime { WallTime(milliseconds: 1_798_147_775_000 + 1000 * seconds.load(ordering: .relaxed)) }
}

extension PublisherTimeouts {
    static var short: PublisherTimeouts {
        var patience = PublisherTimeouts()
        (patience.again, patience.settling, patience.looking) = (.milliseconds(5), .milliseconds(5), .milliseconds(5))
        // Simulations beside a test can keep it from its next step for minutes.
        patience.storing = .minutes(20)
        return patience
    }
}

private final class BrokerCall: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame.FramePayload
    typealias OutboundOut = HTTP2Frame.FramePayload

    private let owner: StandIn
    private let connection: any Channel
    private var path = ""
    private var reader = MessageReader()
    private var partition: Int32?

    init(_ owner: StandIn, connection: any Channel) { (self.owner, self.connection) = (owner, connection) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .headers(let part):
            path = part.headers.first(name: ":path") ?? ""
            owner.disk.withLock { _ = $0.userAgents.insert(part.headers.first(name: "user-agent") ?? "") }
            context.writeAndFlush(wrapOutboundOut(.headers(.init(headers: [":status": "200"]))), promise: nil)
        case .data(let part):
            guard case .byteBuffer(let bytes) = part.data else { return }
            reader.append(bytes)
            while let message = try? reader.next() { answer(Array(buffer: message), context) }
            if part.endStream { end("0", context) }
        default: break
        }
    }

    private func answer(_ message: [UInt8], _ context: ChannelHandlerContext) {
        if path.hasSuffix("FindBrokerLeader") {
            let left = owner.disk.withLock { disk in
                defer { disk.checksUntilReady = max(0, disk.checksUntilReady - 1) }
                return disk.checksUntilReady
            }
            return left == 0 ? send(Google_Protobuf_Empty(), context) : end("14", context)
        }
        if path.hasSuffix("LookupTopicBrokers") || path.hasSuffix("ConfigureTopic") {
            let answer = owner.disk.withLock { disk -> MQAssignments? in
                if disk.checksUntilReady > 0 { disk.hasCrashed = true }
                if path.hasSuffix("ConfigureTopic") {
                    disk.hasTopic = true
                    disk.makings += 1
                    if disk.ranges.count != 2 { (disk.ranges, disk.generation) = ([1260, 0], disk.generation + 1) }
                }
                guard disk.hasTopic else { return nil }
                var answer = MQAssignments()
                answer.assignments = disk.ranges.map { begin in
                    var assignment = MQAssignment()
                    assignment.leaderBroker = disk.leader
                    assignment.partition.ringSize = 2520
                    (assignment.partition.rangeStart, assignment.partition.rangeStop) = (begin, begin + 1260)
                    assignment.partition.unixTimeNs = disk.generation
                    return assignment
                }
                return answer
            }
            if let answer { send(answer, context) } else { end("2", context) }
            return
        }
        publish((try? MQPublishRequest(serializedBytes: message)) ?? MQPublishRequest(), context)
    }

    private func publish(_ request: MQPublishRequest, _ context: ChannelHandlerContext) {
        let mood = owner.disk.withLock { $0.mood }
        var answer = MQPublishResponse()
        switch (request.message, mood) {
        case (.opening, .refuses(let error)):
            answer.error = error
            answer.errorCode = 6
        case (.opening, .endsOpening(let status)), (.record, .endsStream(let status)): return end(status, context)
        case (.opening(let opening), _):
            partition = opening.partition.rangeStart
            owner.disk.withLock { $0.openings += 1 }
        case (_, .wantsToEnd): answer.shouldClose = true
        case (_, .isSilent): return
        case (_, .dropsConnection): return connection.close(promise: nil)
        case (_, .numbersBackwards): answer.assignedOffset = -5
        case (_, .talksNonsense):
            let nonsense = ByteBuffer(bytes: [0, 0, 0, 0, 3, 255, 255, 255])
            return context.writeAndFlush(wrapOutboundOut(.data(.init(data: .byteBuffer(nonsense)))), promise: nil)
        case (.record(let record), _):
            owner.disk.withLock { disk in
                answer.assignedOffset = disk.next[partition!, default: 0]
                disk.next[partition!, default: 0] += 1
                disk.buffers[partition!, default: []].append(record)
            }
        case (nil, _): return
        }
        send(answer, context)
    }

    private func send(_ answer: any Message, _ context: ChannelHandlerContext) {
        guard let bytes = try? answer.framed() else { return }
        context.writeAndFlush(wrapOutboundOut(.data(.init(data: .byteBuffer(bytes)))), promise: nil)
    }

    private func end(_ status: String, _ context: ChannelHandlerContext) {
        let headers: HPACKHeaders = ["grpc-status": status, "grpc-message": "so it is"]
        context.writeAndFlush(wrapOutboundOut(.headers(.init(headers: headers, endStream: true))), promise: nil)
    }
}

private final class FilerRequest: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let owner: StandIn

    init(_ owner: StandIn) { self.owner = owner }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .head(let head) = unwrapInboundIn(data) else { return }
        let content = owner.disk.withLock { Self.answer(head.uri, $0) }
        let headers: HTTPHeaders = ["content-length": "\(content?.readableBytes ?? 0)"]
        context.write(
            wrapOutboundOut(.head(.init(version: .http1_1, status: content == nil ? .notFound : .ok, headers: headers))), promise: nil)
        if let content { context.write(wrapOutboundOut(.body(.byteBuffer(content))), promise: nil) }
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    private static func answer(_ target: String, _ disk: StandIn.Disk) -> ByteBuffer? {
        if target.hasSuffix(".parquet") { return nil }
        // A directory whose entries the filer's store fails to read.
        if target == "/unlistable?metadata=true" { return ByteBuffer(string: "{}") }
        if target.hasSuffix("topic.conf") { return disk.hasTopic ? ByteBuffer(string: "{") : nil }
        if let id = target.split(separator: "=").last, target.hasPrefix("/?proxyChunkId=") {
            return disk.files.flatMap { begin, files in files.map { ("\(begin),\($0.name)", $0.content) } }.first { $0.0 == id }?.1
        }
        guard let begin = [Int32(0), 1260].first(where: { target.contains($0 == 0 ? "/0000-1260/" : "/1260-2520/") }) else { return nil }
        let files = disk.files[begin, default: []].map { ($0.name, Int64($0.content.readableBytes), $0.highest) }
        return ByteBuffer(string: listing(files, volume: begin))
    }
}
