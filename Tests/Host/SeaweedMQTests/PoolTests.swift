import Environment
import NIOCore
import NIOPosix
import Synchronization
import TestTraits
import Testing

@testable import SeaweedMQ

/// A server that is neither a broker nor a filer. It counts its connections.
private struct FaultyServer {
    enum Fault: Sendable {
        /// Like a server that expects TLS.
        case closes
        case staysSilent
        case responds(String)
    }

    private final class Count: Sendable { let value = Atomic(0) }

    private final class Handler: ChannelInboundHandler, Sendable {
        typealias InboundIn = ByteBuffer
        let fault: Fault

        init(_ fault: Fault) { self.fault = fault }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            switch fault {
            case .closes: context.close(promise: nil)
            case .staysSilent: break
            case .responds(let text): context.channel.writeAndFlush(ByteBuffer(string: text), promise: nil)
            }
        }
    }

    private let channel: any Channel
    private let count: Count

    init(_ fault: Fault) async throws {
        let count = Count()
        self.count = count
        channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton).childChannelInitializer { child in
            count.value.add(1, ordering: .relaxed)
            return child.pipeline.addHandler(Handler(fault))
        }.bind(host: "127.0.0.1", port: 0).get()
    }

    var address: ServerAddress { ServerAddress("127.0.0.1:\(channel.localAddress!.port!)")! }
    var connectionCount: Int { count.value.load(ordering: .relaxed) }

    func close() { channel.close(promise: nil) }
}

@Suite(.realTime) struct SeaweedPoolTests {
    private let loop = MultiThreadedEventLoopGroup.singleton.next()

    /// The text of a value, or of the error.
    private func outcome(_ body: @escaping @Sendable () -> EventLoopFuture<String>) async -> String {
        do { return try await loop.flatSubmit(body).get() } catch { return "\(error)" }
    }

    /// The address of the broker that a lookup would use, or the error.
    private func lookupBroker(among brokers: [ServerAddress], _ patience: PublisherTimeouts = .short) async -> String {
        await outcome { [loop] in
            BrokerPool(SeaweedServers(brokers: brokers, filers: []), on: loop, patience).anyConnection().map { "\($0.value.address)" }
        }
    }

    @Test func publishingFailsOverToTheNextBrokerAndFiler() async throws {
        let seaweed = try await StandIn()
        defer { seaweed.close() }
        let faulty = try await FaultyServer(.closes)
        defer { faulty.close() }
        let (events, reported) = AsyncStream.makeStream(of: PublishingEvent.self)
        let partition = PublishedPartition(namespace: "a", topic: "b", partition: 0, partitionCount: 2)
        let stream = seaweed.publisher(after: [faulty.address]).open(partition) { reported.yield($0) }
        defer { stream.close() }
        stream.send([PublishedRecord(offset: 0, timestamp: 0, key: nil, value: ByteBuffer(string: "value"))])
        for await event in events {
            if case .broken(let reason) = event { throw CallFailure(reason) }
            if event == .taken(before: 1) { seaweed.write() }
            if event == .stored(before: 1) { break }
        }
        #expect(faulty.connectionCount == 2, "it is tried once as a broker and once as a filer, and then avoided")
    }

    @Test func aLeaderServesLookupsWhenTheConfiguredBrokerIsLost() async throws {
        let leader = try await StandIn()
        defer { leader.close() }
        let faulty = try await FaultyServer(.closes)
        defer { faulty.close() }
        let used = await outcome { [loop, configured = faulty.address] in
            let servers = SeaweedServers(brokers: [configured], filers: [])
            let pool = NIOLoopBound(BrokerPool(servers, on: loop, .short), eventLoop: loop)
            return pool.value.connection(to: leader.broker).settled.flatMap { pool.value.anyConnection() }.map { "\($0.value.address)" }
        }
        #expect(used == "\(leader.broker)")
        #expect(faulty.connectionCount == 1)
    }

    @Test func theErrorNamesEveryBroker() async throws {
        let servers = [try await FaultyServer(.closes), try await FaultyServer(.closes)]
        defer { for server in servers { server.close() } }
        let expected = servers.map { "the broker at \($0.address): \(SecurityMismatch.brokerWantsTLS)" }
        #expect(await lookupBroker(among: servers.map(\.address)) == expected.joined(separator: "; "))
    }

    @Test func aBrokerThatAcceptsButNeverRespondsIsGivenUp() async throws {
        let silent = try await FaultyServer(.staysSilent)
        defer { silent.close() }
        var patience = PublisherTimeouts.short
        patience.answer = .milliseconds(20)
        #expect(await lookupBroker(among: [silent.address], patience) == "the broker at \(silent.address): no response within 0 s")
    }

    @Test func requestsToAFilerShareAConnection() async throws {
        let filer = try await FaultyServer(.responds("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"))
        defer { filer.close() }
        let bodies = await outcome { [loop, address = filer.address] in
            var patience = PublisherTimeouts.short
            patience.filerRequestsMax = 1
            let pool = FilerPool(SeaweedServers(brokers: [], filers: [address]), clock: TestClock(), on: loop, patience)
            let responses = (0..<20).map { _ in pool.get("/", [:]) }
            return EventLoopFuture.whenAllSucceed(responses, on: loop).map { $0.compactMap(\.self).map(String.init(buffer:)).joined() }
        }
        #expect(bodies == String(repeating: "ok", count: 20))
        // A connection that is idle for seconds is replaced, which can happen on a busy machine.
        #expect(filer.connectionCount < 10)
    }

    @Test(arguments: [("/missing", "0 entries"), ("/unlistable", "the filer cannot list /unlistable: check its log")])
    func aFailedListingIsNotTakenForAnEmptyDirectory(directory: String, expected: String) async throws {
        let standIn = try await StandIn()
        defer { standIn.close() }
        let listed = await outcome { [loop, address = standIn.filer] in
            let pool = FilerPool(SeaweedServers(brokers: [], filers: [address]), clock: TestClock(), on: loop, .short)
            return FilerClient(pool, on: loop).list(directory, after: "").map { "\($0.count) entries" }
        }
        #expect(listed == expected)
    }

    @Test func aTokenIsSignedWithTheCurrentKeyAndRenewed() throws {
        final class Key: Sendable { let text = Mutex("first") }
        let key = Key()
        var tokens = FilerTokens { key.text.withLock { $0 } }
        let expected = "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJleHAiOjEzMDB9.1XH0YWkQx0SEJBTL_qvkU8g73dxtxx2L6ypcb8GewuU"
        #expect(try tokens.token(at: WallTime(milliseconds: 1_000_000)) == expected)
        key.text.withLock { $0 = "second" }
        #expect(try tokens.token(at: WallTime(milliseconds: 1_009_000)) == expected)
        let renewed = "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJleHAiOjEzMTB9.UNBDZeyk5zTE_sOY-pXoGZjRDF7rRJmcUCZknmp2BlA"
        #expect(try tokens.token(at: WallTime(milliseconds: 1_010_000)) == renewed)
    }
}
