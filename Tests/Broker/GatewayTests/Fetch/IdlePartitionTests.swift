import Authorization
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import NodeFixtures
import Testing

@testable import Gateway

/// The gateway's side of idle partitions. ``PartitionWatchTests`` has the events of real replicas.
struct IdlePartitionTests {
    /// A client whose session has all partitions of the topic. They are empty and idle at first. The odd ones are on another core.
    private final class SessionReader {
        let fixture: GatewayFixture
        var client: (connection: Connection, output: ScriptedOutput)
        private(set) var id: Int32 = 0
        private var epoch: Int32 = 0

        init(partitions: Int, in given: GatewayFixture? = nil) throws {
            fixture = given ?? GatewayFixture(partitions: partitions)
            client = fixture.connect()
            id = try poll(Dictionary(uniqueKeysWithValues: (0..<partitions).map { (Int32($0), 0) })).sessionId
            _ = try poll()
            try #require(idleCount == partitions && watcherCount == partitions)
        }

        var idleCount: Int? { fixture.shared.fetchSessions.change(id) { $0.idle.count } }
        var watcherCount: Int { fixture.engines.reduce(0) { $0 + $1.watcherCount } }
        var visits: Int { fixture.engines.reduce(0) { $0 + $1.visits } }

        /// Sends the session's next request. No core has a turn.
        func submit(_ offsets: [Int32: Int64] = [:], change: (inout FetchRequest) -> Void = { _ in }) throws {
            var request = GatewayFixture.fetch(offsets, change: change)
            request.sessionId = id
            request.sessionEpoch = epoch
            epoch += 1
            try fixture.receive(request, version: 12, on: client.connection)
        }

        func responses() throws -> [FetchResponse] {
            fixture.settle()
            return try fixture.answers(client.output, version: 12)
        }

        /// Fetches without a wait.
        func poll(_ offsets: [Int32: Int64] = [:], change: (inout FetchRequest) -> Void = { _ in }) throws -> FetchResponse {
            try submit(offsets) {
                $0.maxWaitMs = 0
                change(&$0)
            }
            return try #require(try responses().first)
        }

        func beginLongPoll(_ offsets: [Int32: Int64] = [:], minBytes: Int32 = 1) throws {
            try submit(offsets) { $0.minBytes = minBytes }
            try #require(try responses().isEmpty)
        }

        /// Appends a batch of 170 bytes. No core has a turn.
        func append(to partition: Int32, at offset: Int64 = 0) throws {
            let group = RaftGroupID(RaftGroupID.firstPartition.rawValue + UInt64(partition))
            try fixture.engines[fixture.shared.owner(of: group)].put(try GatewayFixture.batch(at: offset), in: group)
        }

        func turn(core: Int) {
            fixture.cores[core].beginTurn(at: fixture.environment.clock.now)
            _ = fixture.cores[core].endTurn(at: fixture.environment.clock.now)
        }

        func publish(_ command: MetadataCommand) {
            var image = fixture.shared.metadata.current
            image.replay(command)
            fixture.shared.metadata.publish(image)
        }
    }

    private static let rule = AccessRule(
        .allow, .read, on: ResourcePattern(.topic, GatewayFixture.topic), to: "User:ANONYMOUS", from: "198.51.100.0/24")

    private func authorizedReader() throws -> SessionReader {
        let fixture = GatewayFixture(partitions: 2, authorization: Authorizer.Settings()) { $0.replay(.addRules([Self.rule])) }
        return try SessionReader(partitions: 2, in: fixture)
    }

    private func errors(_ response: FetchResponse) -> [ErrorCode] { response.responses.flatMap(\.partitions).map(\.errorCode) }

    // MARK: - Cost

    @Test(arguments: [20, 2000]) func aRecordCostsSixVisitsHoweverManyPartitionsAreIdle(partitions: Int) throws {
        let reader = try SessionReader(partitions: partitions)
        let before = reader.visits
        for partition in 0..<20 as Range<Int32> {
            try reader.beginLongPoll(partition == 0 ? [:] : [partition - 1: 1])
            try reader.append(to: partition)
            #expect(try reader.responses().map(\.recordBytes) == [[partition: 170]])
        }
        // One read finds the record. The next fetch reads that partition, waits, cancels, reads again and starts a watch.
        #expect(reader.visits - before == 20 + 19 * 5)
        #expect(reader.idleCount == partitions - 1)
    }

    @Test func aLongPollWithoutNewsVisitsNothingAndLastsItsTime() throws {
        let reader = try SessionReader(partitions: 4)
        let before = reader.visits
        try reader.beginLongPoll([0: 0, 1: 0])
        reader.fixture.advance(by: .milliseconds(499))
        #expect(try reader.responses().isEmpty)
        reader.fixture.advance(by: .milliseconds(1))
        #expect(try reader.responses().map(\.sessionId) == [reader.id])
        #expect(reader.visits == before)
        #expect(reader.fixture.cores[0].fetchWaits.isEmpty)
    }

    // MARK: - Records

    @Test func aFetchFindsARecordBeforeItsCoreHasHadATurn() throws {
        let reader = try SessionReader(partitions: 2)
        try reader.append(to: 1)
        #expect(try reader.poll().recordBytes == [1: 170])
    }

    @Test func aRecordBetweenTheSelectionAndTheWaitIsNotMissed() throws {
        let reader = try SessionReader(partitions: 2)
        try reader.append(to: 1)
        try reader.submit([1: 1])
        reader.turn(core: 0)
        try reader.append(to: 0)
        #expect(try reader.responses().map(\.recordBytes) == [[0: 170, 1: 0]])
    }

    @Test func theMinimumBytesAddUpOverPartitionsThatWereIdle() throws {
        let reader = try SessionReader(partitions: 4)
        try reader.beginLongPoll(minBytes: 340)
        try reader.append(to: 3)
        #expect(try reader.responses().isEmpty)
        try reader.append(to: 0)
        #expect(try reader.responses().map(\.recordBytes) == [[0: 170, 3: 170]])
    }

    @Test func recordsThatDoNotFitAreReturnedLaterInTheSessionsOrder() throws {
        let reader = try SessionReader(partitions: 4)
        for partition in [3, 1, 0] as [Int32] { try reader.append(to: partition) }
        let served = try (0..<4).flatMap { _ in try reader.poll { $0.maxBytes = 170 }.recordBytes.filter { $0.value > 0 }.keys }
        #expect(served == [0, 1, 3, 0])
    }

    @Test func aPipelinedFetchDoesNotWaitBehindItsPredecessor() throws {
        let reader = try SessionReader(partitions: 2)
        try reader.beginLongPoll()
        try reader.beginLongPoll()
        try reader.append(to: 1)
        #expect(try reader.responses().map(\.recordBytes) == [[:], [1: 170]])
    }

    /// The clock stands still, so no timeout can hide a missed wake-up.
    @Test(arguments: 1...20 as ClosedRange<UInt64>) func everyRecordArrivesInAnyOrderOfTurnsAppendsAndSeeks(seed: UInt64) throws {
        let reader = try SessionReader(partitions: 6)
        var random = SeededRandom(seed: seed)
        var ends = [Int64](repeating: 0, count: 6)
        var positions = ends
        func consume(seeking: Int32? = nil) throws -> Bool {
            guard let response = try reader.fixture.answers(reader.client.output, version: 12).first else { return false }
            for (partition, bytes) in response.recordBytes { positions[Int(partition)] += Int64(bytes / 170) }
            var moved = response.recordBytes.filter { $0.value > 0 }.map(\.key)
            if let seeking {
                positions[Int(seeking)] /= 2
                moved.append(seeking)
            }
            try reader.submit(Dictionary(moved.map { ($0, positions[Int($0)]) }) { $1 })
            return true
        }
        try reader.submit()
        for _ in 0..<20 {
            for _ in 0..<30 {
                let partition = Int.random(in: 0..<6, using: &random)
                switch Int.random(in: 0..<10, using: &random) {
                case 0:
                    try reader.append(to: Int32(partition), at: ends[partition])
                    ends[partition] += 1
                case 1: _ = try consume(seeking: Int32(partition))
                case 2, 3: _ = try consume()
                default: reader.turn(core: partition % 2)
                }
            }
            repeat { reader.fixture.settle() } while try consume()
            try #require(positions == ends)
            try #require(reader.watcherCount == reader.idleCount)
        }
    }

    // MARK: - Changes of the request and the metadata

    @Test func aSeekActivatesOnlyItsPartition() throws {
        let reader = try SessionReader(partitions: 4)
        #expect(errors(try reader.poll([1: 9])) == [.offsetOutOfRange])
        #expect(errors(try reader.poll()) == [.offsetOutOfRange])
        #expect(reader.idleCount == 3 && reader.watcherCount == 3)
    }

    @Test func aRevokedACLFailsIdlePartitionsAlsoDuringAWait() throws {
        let reader = try authorizedReader()
        try reader.beginLongPoll()
        reader.publish(.removeRules([Self.rule]))
        try reader.append(to: 1)
        #expect(try reader.responses().flatMap(errors) == [.topicAuthorizationFailed, .topicAuthorizationFailed])
        reader.publish(.addRules([Self.rule]))
        #expect(try reader.poll().recordBytes == [0: 0, 1: 170])
    }

    @Test func anotherPrincipalIsAuthorizedForIdlePartitions() throws {
        let reader = try authorizedReader()
        reader.client.connection.principal = Principal(name: "other")
        #expect(errors(try reader.poll()) == [.topicAuthorizationFailed, .topicAuthorizationFailed])
    }

    @Test func aDeletedTopicIsReported() throws {
        let reader = try SessionReader(partitions: 2)
        reader.publish(.deleteTopic(id: KafkaUUID(high: 1, low: 2)))
        #expect(errors(try reader.poll()) == [.unknownTopicOrPartition, .unknownTopicOrPartition])
        #expect(reader.watcherCount == 0)
    }

    @Test func aSessionContinuesOnAnotherConnection() throws {
        let reader = try SessionReader(partitions: 2)
        try reader.beginLongPoll()
        reader.client.connection.close(.shutdown)
        reader.client = reader.fixture.connect()
        try reader.beginLongPoll()
        try reader.append(to: 1)
        #expect(try reader.responses().map(\.recordBytes) == [[1: 170]])
    }

    @Test func anIdleSessionIsMadeToRefreshItsMetadata() throws {
        let reader = try SessionReader(partitions: 2)
        try reader.beginLongPoll()
        reader.fixture.cores[0].fetchWaits.forceMetadataRefresh(on: reader.fixture.cores[0].connections)
        #expect(try reader.responses().flatMap(errors) == [.notLeaderOrFollower])
        #expect(errors(try reader.poll()) == [.none])
    }

    // MARK: - The end of watches

    @Test func aForgottenPartitionLosesItsWatch() throws {
        let reader = try SessionReader(partitions: 2)
        let forgotten = FetchRequest.ForgottenTopic.with {
            $0.topic = GatewayFixture.topic
            $0.partitions = [1]
        }
        #expect(try reader.poll { $0.forgottenTopicsData = [forgotten] }.sessionId == reader.id)
        #expect(reader.watcherCount == 1)
        try reader.append(to: 1)
        #expect(try reader.poll().recordBytes == [:])
        #expect(try reader.poll([1: 0]).recordBytes == [1: 170])
    }

    @Test func closingASessionEndsItsWatchesAndItsLongPoll() throws {
        let reader = try SessionReader(partitions: 4)
        try reader.beginLongPoll()
        try reader.fixture.send(FetchRequest.with { $0.sessionId = reader.id }, version: 12, on: reader.fixture.connect().connection)
        #expect(try reader.responses().count == 1)
        #expect(reader.watcherCount == 0)
    }

    @Test func anEvictedSessionLeavesNoWatches() throws {
        var limits = Limits()
        limits.fetchSessionsMax = 1
        let fixture = GatewayFixture(partitions: 4, limits: limits)
        let evicted = try SessionReader(partitions: 4, in: fixture)
        fixture.advance(by: .seconds(120))
        #expect(try SessionReader(partitions: 1, in: fixture).watcherCount == 1)
        #expect(evicted.idleCount == nil)
    }
}
