import Authentication
import Environment
import KafkaProtocol
import NIOCore
import NodeFixtures
import TestTraits
import Testing

@testable import Gateway

/// A client is charged for the bytes that it has sent, against a share of its own.
@Suite(.realTime) struct RequestMemoryTests {
    private static let budget = 1 << 20

    /// A connection that sends a request in pieces, as long as the node reads.
    private final class Sender {
        let connection: Connection
        let output: ScriptedOutput
        private let fixture: ConnectionsFixture
        private var rest: ByteBuffer

        init(_ fixture: ConnectionsFixture, from address: String, id: Int32 = 0, bytes: Int) {
            self.fixture = fixture
            (connection, output) = fixture.connect(from: address)
            var frame = Frames.request(id, bodyBytes: 0)
            frame.writeRepeatingByte(0, count: bytes)
            frame.setInteger(Int32(frame.readableBytes - 4), at: frame.readerIndex)
            rest = frame
        }

        func send(atMost bytes: Int = .max) {
            var left = bytes
            while connection.isOpen, output.isReading, min(left, rest.readableBytes) > 0 {
                guard let piece = rest.readSlice(length: min(left, rest.readableBytes, 10_000)) else { return }
                left -= piece.readableBytes
                connection.received(piece, at: fixture.now)
                fixture.settle()
            }
        }
    }

    private func fixture(responds: Bool = true) -> ConnectionsFixture {
        var limits = ConnectionLimits()
        limits.nodeRequestBytesInFlightMax = Self.budget
        let fixture = ConnectionsFixture(limits)
        if responds { fixture.server.onServe = { $0.respondNothing() } }
        return fixture
    }

    private func advance(_ fixture: ConnectionsFixture, seconds: Int, step: () -> Void = {}) {
        for _ in 0..<seconds {
            fixture.now = fixture.now + .seconds(1)
            step()
            fixture.settle()
        }
    }

    @Test func anAnnouncedLengthCostsNothing() {
        let fixture = fixture()
        for _ in 0..<200 { fixture.connect().connection.received(ByteBuffer(integer: Int32(512 << 10)), at: .origin) }
        #expect(fixture.budget.bytesUsed == 0)
        Sender(fixture, from: "198.51.100.7", id: 5, bytes: 100_000).send()
        #expect(fixture.server.requests.map(\.correlationID) == [5])
    }

    @Test func aClientWithManyIncompleteRequestsLeavesMemoryForOthersAndIsLoggedOnce() {
        let fixture = fixture()
        let slow = (0..<20).map { _ in Sender(fixture, from: "203.0.113.1", bytes: 200_000) }
        for sender in slow { sender.send(atMost: 190_000) }
        #expect(slow.contains { !$0.output.isReading })
        #expect(fixture.budget.bytesUsed < Self.budget)

        Sender(fixture, from: "198.51.100.7", id: 5, bytes: 100_000).send()
        Sender(fixture, from: "203.0.113.1", id: 6, bytes: 5000).send()
        #expect(fixture.server.requests.map(\.correlationID) == [5, 6], "even the client's own small requests go on")

        advance(fixture, seconds: 80)
        #expect(slow.allSatisfy { !$0.connection.isOpen })
        #expect(Set(fixture.server.closed.map(\.reason)) == [.noFrameMemory, .stalledFrame])
        #expect(fixture.budget.bytesUsed == 0)
        let warnings = fixture.environment.lines.filter { $0.contains("203.0.113.1") && $0.contains("logged once") }
        #expect(warnings.count == 2)
        #expect(warnings.count { $0.contains("closed the connection") && $0.contains("limits.memory.bytes-max") } == 1)
    }

    @Test func aLargeRequestThatHasBegunIsReadToItsEndWhileTheConnectionIsThrottled() {
        let fixture = fixture()
        let sender = Sender(fixture, from: "203.0.113.1", id: 5, bytes: 100_000)
        sender.send(atMost: 50_000)
        sender.connection.quotas.throttle(until: Instant.origin + .seconds(1200))
        sender.send()
        fixture.settle()
        #expect(fixture.server.requests.map(\.correlationID) == [5])
        #expect(!sender.output.isReading)
    }

    @Test func requestsThatTogetherExceedTheBudgetAllComplete() {
        let fixture = fixture()
        let senders = (0..<12).map { Sender(fixture, from: "203.0.113.\($0 % 3)", id: Int32($0), bytes: $0 == 0 ? 2 << 20 : 300_000) }
        for _ in 0..<1000 where fixture.server.requests.count < senders.count {
            for sender in senders { sender.send(atMost: 30_000) }
        }
        #expect(fixture.server.requests.map(\.correlationID).sorted() == Array(0..<12))
        #expect(fixture.budget.bytesUsed == 0)
    }

    @Test func aSlowRequestBeyondItsShareIsClosedOnlyWhenAnotherWaitsForIt() {
        let fixture = fixture()
        let slow = Sender(fixture, from: "203.0.113.1", bytes: 1 << 20)
        slow.send(atMost: 600_000)
        advance(fixture, seconds: 60) { slow.send(atMost: 1) }
        #expect(slow.connection.isOpen)

        let large = Sender(fixture, from: "198.51.100.7", id: 5, bytes: 1 << 20)
        large.send()
        #expect(!large.output.isReading)
        advance(fixture, seconds: 17) {
            slow.send(atMost: 1)
            large.send()
        }
        #expect(fixture.server.closed.map(\.reason) == [.slowFrame])
        #expect(fixture.server.requests.map(\.correlationID) == [5])
    }

    @Test func manySlowProducersOfOneClientAreReadSideBySideAndAllComplete() {
        let fixture = fixture()
        let senders = (0..<30).map { Sender(fixture, from: "203.0.113.1", id: Int32($0), bytes: 50_000) }
        // Each needs 20 s once it is read, so the last ones wait much longer than a stalled request may.
        func step() { for sender in senders { sender.send(atMost: 2500) } }
        advance(fixture, seconds: 22, step: step)
        #expect(fixture.server.requests.count == 6)
        advance(fixture, seconds: 90, step: step)
        #expect(fixture.server.requests.count == 30 && fixture.server.closed.isEmpty)
    }

    /// The state of an authenticated client whose next token is being verified.
    private static func reauthentication() throws -> Login {
        var rules = SaslSettings([.plain])
        rules.passwords = PlainPasswords(["alice": "secret"])
        var login = Login(rules)
        _ = login.choose("PLAIN", isBare: false)
        _ = try login.take(
            Array("\0alice\0secret".utf8), at: .origin, WallTime(milliseconds: 0), credential: { _, _ in nil }, delegation: { _ in nil },
            unknown: { _, _ in preconditionFailure("PLAIN uses no SCRAM credential") })
        login.beginVerifying()
        return login
    }

    @Test func aRequestThatTheNodeHasPausedIsNotClosedAsSlow() throws {
        let fixture = fixture()
        let paused = Sender(fixture, from: "203.0.113.1", bytes: 1 << 20)
        paused.send(atMost: 600_000)
        paused.connection.authentication.login = try Self.reauthentication()
        paused.send(atMost: 1)
        let large = Sender(fixture, from: "198.51.100.7", id: 5, bytes: 1 << 20)
        large.send()
        advance(fixture, seconds: 25)
        paused.connection.authentication.login = nil
        paused.connection.resumeIfRelieved()
        fixture.settle()
        paused.send()
        large.send()
        #expect(fixture.server.requests.map(\.correlationID) == [0, 5])
    }

    @Test func aClientFarOverItsShareLosesItsNewestConnectionsAndStopsNobodyElse() {
        let fixture = fixture()
        let flood = (0..<200).map { _ in Sender(fixture, from: "203.0.113.1", bytes: 30_000) }
        for sender in flood { sender.send(atMost: 20_000) }
        #expect(flood.prefix(100).allSatisfy { $0.connection.isOpen } && flood.suffix(50).allSatisfy { !$0.connection.isOpen })
        #expect(fixture.budget.bytesUsed < Self.budget * 3 / 2)
        Sender(fixture, from: "198.51.100.7", id: 5, bytes: 100_000).send()
        #expect(fixture.server.requests.map(\.correlationID) == [5])
    }

    @Test func readsThatArriveAfterThePauseAreCharged() throws {
        let fixture = fixture()
        let senders = (0..<4).map { _ in Sender(fixture, from: "203.0.113.1", bytes: 200_000) }
        for sender in senders { sender.send(atMost: 20_000) }
        let (waiting, before) = (try #require(senders.first { !$0.output.isReading }), fixture.budget.bytesUsed)
        waiting.connection.received(ByteBuffer(repeating: 0, count: 5000), at: fixture.now)
        #expect(fixture.budget.bytesUsed == before + 5000)
    }

    @Test func aPausedConnectionIsNeverForgottenWhileAnotherCoreTakesMemory() async {
        let fixture = fixture()
        let (connection, budget) = (fixture.connect().connection, fixture.budget)
        connection.writabilityChanged(false)
        connection.received(Frames.request(1), at: .origin)
        connection.writabilityChanged(true)
        let otherCore = Task.detached {
            let share = budget.join(.address("198.51.100.7"))
            while !Task.isCancelled {
                for _ in 0..<1000 {
                    budget.take(Self.budget, for: share)
                    budget.give(Self.budget, for: share)
                }
                await Task.yield()
            }
        }
        var forgotten = 0
        for _ in 0..<30_000 {
            connection.queues.subtract([.resume, .budget])
            connection.resumeIfRelieved()
            if connection.queues.isDisjoint(with: [.resume, .budget]) { forgotten += 1 }
        }
        otherCore.cancel()
        await otherCore.value
        #expect(forgotten == 0)
    }

    @Test func waitingClientsTakeTurnsBeyondTheLimit() {
        var frames = PartialFrames(bytesMax: 100)
        let ids = (0..<5).map { ConnectionID(core: 0, serial: UInt64($0)) }
        let granted = ids.map { frames.hold(100, of: 200, on: $0, for: .address($0 == ids[4] ? "b" : "a")).verdict }
        #expect(granted == [.read, .wait, .wait, .wait, .wait])
        for (ended, next) in [(0, 1), (1, 4), (4, 2)] {
            let freesOthers = frames.release(ids[ended], isComplete: true)
            let verdict = frames.hold(100, of: 200, on: ids[next], for: .address(next == 4 ? "b" : "a")).verdict
            #expect(freesOthers && verdict == .read)
        }
    }

    @Test func aClientWhoseRequestsFillTheBudgetStopsOnlyItself() {
        let fixture = fixture(responds: false)
        let greedy = (0..<2).map { Sender(fixture, from: "203.0.113.1", id: $0, bytes: 2 << 20) }
        for sender in greedy { sender.send() }
        #expect(fixture.server.requests.count == 1 && !greedy[1].output.isReading)

        // The neighbour's own share is 32 KiB. It goes on as its requests get their responses.
        let neighbours = (5..<8).map { Sender(fixture, from: "198.51.100.7", id: $0, bytes: 20_000) }
        for sender in neighbours { sender.send() }
        #expect(fixture.server.requests.map(\.correlationID) == [0, 5, 6])
        fixture.server.requests[1].respondNothing()
        fixture.settle()
        neighbours[2].send()
        #expect(fixture.server.requests.map(\.correlationID) == [0, 5, 6, 7])
    }

    @Test func unauthenticatedConnectionsAreOneClientAndAuthenticatedOnesTheirPrincipal() {
        let listener = ListenerName("SASL_PLAINTEXT")
        let fixture = GatewayFixture(partitions: 1, logins: [listener: SaslSettings([])])
        let (first, second) = (fixture.connect(through: listener).connection, fixture.connect(through: listener).connection)
        #expect(first.memory.share.key == .unauthenticated && first.memory.share === second.memory.share)
        #expect(fixture.connect().connection.memory.share.key == .address("198.51.100.7"))
        first.principal = Principal(name: "alice")
        #expect(first.memory.share.key == .principal(Name("User:alice")))
    }

    @Test func anUnauthenticatedConnectionIsNotReadWhileItWaitsForItsTurn() {
        let listener = ListenerName("SASL_PLAINTEXT")
        let fixture = GatewayFixture(partitions: 1, logins: [listener: SaslSettings([])])
        let (connection, output) = fixture.connect(through: listener)
        connection.received(ByteBuffer(integer: Int32(100_000)), at: .origin)
        connection.received(ByteBuffer(repeating: 0, count: 1000), at: .origin)
        #expect(!output.isReading)
        fixture.settle()
        #expect(output.isReading && fixture.cores[0].connections.budget.bytesUsed == 1000)
    }
}
