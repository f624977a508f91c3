import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import Gateway

struct PendingFetchTests {
    @Test func aFetchReadsPartitionsOfAllCores() throws {
        let fixture = GatewayFixture(partitions: 4)
        for partition in 0..<4 { try fixture.put(try GatewayFixture.batch(at: 0), in: partition) }
        let response = try fixture.ask(GatewayFixture.fetch([0: 0, 1: 0, 2: 0, 3: 0]), version: 12, on: fixture.connect())
        #expect(response?.recordBytes == [0: 170, 1: 170, 2: 170, 3: 170])
        #expect(response?.responses.count == 1)
        #expect(fixture.engines.map(\.reads) == [2, 2])
    }

    @Test func aFetchWakesForDataOfAnyCoreAndLeavesNobodyWaiting() throws {
        for partition in 0..<4 {
            let fixture = GatewayFixture(partitions: 4)
            let client = fixture.connect()
            #expect(try fixture.ask(GatewayFixture.fetch([0: 0, 1: 0, 2: 0, 3: 0]), version: 12, on: client) == nil)
            #expect(fixture.engines.map(\.waiterCount) == [2, 2])
            try fixture.put(try GatewayFixture.batch(at: 0), in: partition)
            let responses = try fixture.answers(client.output, version: 12)
            #expect(responses.count == 1)
            #expect(responses.first?.recordBytes[Int32(partition)] == 170)
            #expect(fixture.engines.map(\.waiterCount) == [0, 0])
            #expect(fixture.cores[0].fetchWaits.isEmpty)
        }
    }

    @Test func dataThatComesBetweenTheReadAndTheWaitIsNotMissed() throws {
        // Partition 1 lies on the other core: something is put there right after it was read.
        let fixture = GatewayFixture(partitions: 2)
        let client = fixture.connect()
        let batch = try GatewayFixture.batch(at: 0)
        let other = fixture.cores[1].runtime.inbox
        fixture.engines[1].onRead = { count in
            guard count == 1 else { return }
            other.post { core in
                guard let engine = core.partitions.engine as? ScriptedEngine else { return }
                do { try engine.put(batch, in: RaftGroupID(RaftGroupID.firstPartition.rawValue + 1)) } catch { Issue.record(error) }
            }
        }
        let response = try fixture.ask(GatewayFixture.fetch([0: 0, 1: 0]), version: 12, on: client)
        #expect(response?.recordBytes == [0: 0, 1: 170])
    }

    @Test func aFetchWaitsUntilItHasEnoughOrItsTimeIsUp() throws {
        let fixture = GatewayFixture(partitions: 2)
        let client = fixture.connect()
        let fetch = GatewayFixture.fetch([0: 0, 1: 0]) { $0.minBytes = 340 }
        #expect(try fixture.ask(fetch, version: 12, on: client) == nil)
        try fixture.put(try GatewayFixture.batch(at: 0), in: 0)
        #expect(try fixture.answers(client.output, version: 12).isEmpty)
        try fixture.put(try GatewayFixture.batch(at: 0), in: 1)
        #expect(try fixture.answers(client.output, version: 12).map(\.recordBytes) == [[0: 170, 1: 170]])

        try fixture.send(GatewayFixture.fetch([0: 1, 1: 1]), version: 12, on: client.connection)
        fixture.advance(by: .milliseconds(499))
        #expect(try fixture.answers(client.output, version: 12).isEmpty)
        fixture.advance(by: .milliseconds(1))
        #expect(try fixture.answers(client.output, version: 12).map(\.recordBytes) == [[0: 0, 1: 0]])
        #expect(fixture.engines.map(\.waiterCount) == [0, 0])
    }

    /// A node has fallen silent: whoever fetches here asks for metadata, once, and loses no record by that.
    @Test func aFetchingClientGetsAnErrorThatRefreshesItsMetadata() throws {
        let fixture = GatewayFixture(partitions: 3)
        let (waiting, busy) = (fixture.connect(), fixture.connect())
        let fetch = GatewayFixture.fetch([0: 0, 1: 0]) { $0.topics[0].topicId = .init(high: 1, low: 2) }
        #expect(try fixture.ask(fetch, version: 16, on: waiting) == nil)
        _ = try fixture.ask(GatewayFixture.fetch([2: 0]) { $0.maxWaitMs = 0 }, version: 12, on: busy)
        fixture.cores[0].fetchWaits.forceMetadataRefresh(on: fixture.cores[0].connections)
        fixture.settle()
        let reported = try fixture.answers(waiting.output, version: 16).flatMap(\.responses).flatMap(\.partitions)
        #expect(reported.map(\.errorCode) == [.notLeaderOrFollower, .none] && reported.allSatisfy { $0.currentLeader.leaderId == -1 })
        #expect(try fixture.ask(fetch, version: 16, on: waiting) == nil)
        // One that gets records is told by a partition that has none.
        try fixture.put(try GatewayFixture.batch(at: 0), in: 2)
        let response = try fixture.ask(GatewayFixture.fetch([1: 0, 2: 0]), version: 12, on: busy)
        #expect(response?.recordBytes == [1: 0, 2: 170])
        #expect(response?.responses.flatMap(\.partitions).map(\.errorCode) == [.notLeaderOrFollower, .none])
    }

    @Test func nothingWaitsBehindAFetchButAnotherFetch() throws {
        let fixture = GatewayFixture(partitions: 2)
        let client = fixture.connect()
        let fetch = GatewayFixture.fetch([0: 0, 1: 0])
        try fixture.send(fetch, version: 12, on: client.connection)
        try fixture.send(fetch, version: 12, on: client.connection)
        #expect(try fixture.answers(client.output, version: 12).isEmpty)
        try fixture.send(ApiVersionsRequest(), version: 0, on: client.connection)
        #expect(try (0..<2).allSatisfy { _ in try fixture.nextResponse(client.output, version: 12, as: FetchResponse.self) != nil })
        #expect(try fixture.nextResponse(client.output, version: 0, as: ApiVersionsResponse.self) != nil)
        // In one piece with what follows, before the other core has read its part.
        try fixture.receive(fetch, version: 12, on: client.connection)
        try fixture.receive(ApiVersionsRequest(), version: 0, on: client.connection)
        fixture.settle()
        #expect(try fixture.nextResponse(client.output, version: 12, as: FetchResponse.self) != nil)
        #expect(try fixture.nextResponse(client.output, version: 0, as: ApiVersionsResponse.self) != nil)
        #expect(fixture.cores[0].fetchWaits.isEmpty && fixture.engines.map(\.waiterCount) == [0, 0])
        // What comes next may wait as ever.
        #expect(try fixture.ask(fetch, version: 12, on: client) == nil)
    }

    @Test func aFetchThatIsFullAnswersHoweverMuchWasAskedFor() throws {
        let fixture = GatewayFixture(partitions: 1)
        for offset in 0..<3 { try fixture.put(try GatewayFixture.batch(at: Int64(offset)), in: 0) }
        let fetch = GatewayFixture.fetch([0: 0]) {
            $0.minBytes = 1 << 20
            $0.maxBytes = 340
        }
        #expect(try fixture.ask(fetch, version: 12, on: fixture.connect())?.recordBytes == [0: 340])
    }

    @Test func onlyTheFirstPartitionWithDataMayExceedItsLimits() throws {
        let fixture = GatewayFixture(partitions: 3)
        let client = fixture.connect()
        for partition in 1..<3 { try fixture.put(try GatewayFixture.batch(at: 0), in: partition) }
        let narrow = GatewayFixture.fetch([0: 0, 1: 0, 2: 0], partitionBytesMax: 1)
        #expect(try fixture.ask(narrow, version: 12, on: client)?.recordBytes == [0: 0, 1: 170, 2: 0])
        let little = GatewayFixture.fetch([0: 0, 1: 0, 2: 0]) { $0.maxBytes = 1 }
        #expect(try fixture.ask(little, version: 12, on: client)?.recordBytes == [0: 0, 1: 170, 2: 0])
    }

    @Test func theRemainingLimitIsFilledWithWholeBatches() throws {
        let fixture = GatewayFixture(partitions: 3)
        for partition in 0..<3 { for offset in 0..<3 { try fixture.put(try GatewayFixture.batch(at: Int64(offset)), in: partition) } }
        let fetch = GatewayFixture.fetch([0: 0, 1: 0, 2: 0]) { $0.maxBytes = 700 }
        #expect(try fixture.ask(fetch, version: 12, on: fixture.connect())?.recordBytes == [0: 510, 1: 170, 2: 0])
    }

    @Test func aConnectionThatEndsTakesItsFetchAlong() throws {
        let fixture = GatewayFixture(partitions: 2)
        let client = fixture.connect()
        #expect(try fixture.ask(GatewayFixture.fetch([0: 0, 1: 0]), version: 12, on: client) == nil)
        #expect(fixture.engines.map(\.waiterCount) == [1, 1])
        client.connection.closedByPeer()
        fixture.settle()
        #expect(fixture.engines.map(\.waiterCount) == [0, 0])
        #expect(fixture.cores[0].fetchWaits.isEmpty)
    }

    @Test func aConnectionThatEndsWhileItsFetchIsReadLeavesNothingWaiting() throws {
        let fixture = GatewayFixture(partitions: 2)
        let client = fixture.connect()
        fixture.engines[1].onRead = { _ in client.connection.closedByPeer() }
        try fixture.send(GatewayFixture.fetch([0: 0, 1: 0]) { $0.maxWaitMs = .max }, version: 12, on: client.connection)
        #expect(fixture.engines.map(\.waiterCount) == [0, 0])
        #expect(fixture.cores[0].fetchWaits.isEmpty)
    }

    @Test func aFetchThatEndsBeforeItsWaitIsConfirmedLeavesNothingWaiting() throws {
        let fixture = GatewayFixture(partitions: 2)
        let client = fixture.connect()
        try fixture.receive(GatewayFixture.fetch([0: 0, 1: 0]), version: 12, on: client.connection)
        // The other core reads, the connection's core starts the wait, and the other core registers it.
        for core in [1, 0, 1] { fixture.cores[core].runtime.inbox.drain(for: fixture.cores[core]) }
        #expect(fixture.engines.map(\.waiterCount) == [1, 1])
        client.connection.closedByPeer()
        fixture.settle()
        #expect(fixture.engines.map(\.waiterCount) == [0, 0])
    }

    @Test func aNodeThatStopsAnswersWhatWaits() throws {
        let fixture = GatewayFixture(partitions: 2)
        let client = fixture.connect()
        #expect(try fixture.ask(GatewayFixture.fetch([0: 0, 1: 0]), version: 12, on: client) == nil)
        fixture.cores[0].drain()
        fixture.settle()
        #expect(try fixture.answers(client.output, version: 12).count == 1)
    }

    @Test(arguments: [Int16(0), 1, 2, 3])
    func anOldClientWaitsPastMarkersThatItCannotRead(version: Int16) throws {
        let fixture = GatewayFixture(partitions: 1)
        let client = fixture.connect()
        try fixture.put(try GatewayFixture.marker(at: 0), in: 0)
        #expect(try fixture.ask(GatewayFixture.fetch([0: 0]), version: version, on: client) == nil)
        #expect(fixture.engines.map(\.waiterCount).reduce(0, +) == 1)
        let reads = fixture.engines.map(\.reads).reduce(0, +)
        #expect(reads <= 2)
        try fixture.put(try GatewayFixture.batch(at: 1), in: 0)
        let responses = try fixture.answers(client.output, version: version)
        #expect(responses.count == 1)
        #expect((responses.first?.recordBytes[0] ?? 0) > 100)
    }

    @Test func anOldClientGetsTheRecordsAfterMarkers() throws {
        let fixture = GatewayFixture(partitions: 1)
        for offset in 0..<3 { try fixture.put(try GatewayFixture.marker(at: Int64(offset)), in: 0) }
        try fixture.put(try GatewayFixture.batch(at: 3), in: 0)
        // Too narrow for more than one batch at a time.
        let fetch = GatewayFixture.fetch([0: 0], partitionBytesMax: 1)
        let response = try fixture.ask(fetch, version: 3, on: fixture.connect())
        #expect((response?.recordBytes[0] ?? 0) > 100)
    }
}
