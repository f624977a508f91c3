import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import NodeFixtures
import Raft
import SimulatedDisk
import Storage
import Testing

@testable import Gateway
@testable import Node
@testable import Replication

/// A producer without idempotence retries a rejected batch after those that it has sent since. None of these may be accepted meanwhile.
@Suite struct ProduceOrderTests {
    private func produce(bytes: Int = 10, to topic: String = "wide", acks: Int16 = -1, timeout: Int32 = 10_000) throws -> ProduceRequest {
        var builder = RecordBatchBuilder()
        try builder.append(key: nil, value: ByteBuffer(repeating: 1, count: bytes), timestamp: 1000)
        var request = NodeFixture.produce(try builder.finish(), to: topic)
        (request.acks, request.timeoutMs) = (acks, timeout)
        return request
    }

    /// Node 1 leads the topic's one partition.
    private func cluster(_ configure: @escaping (inout NodeConfiguration) -> Void = { _ in }) throws -> ClusterFixture {
        let cluster = try ClusterFixture(nodes: 3, configure: configure)
        var topic = CreateTopicsRequest.CreatableTopic.with { ($0.name, $0.numPartitions, $0.replicationFactor) = ("wide", -1, -1) }
        topic.assignments = [.with { $0.brokerIds = [1, 2, 3] }]
        let _: CreateTopicsResponse = try cluster.send(CreateTopicsRequest.with { ($0.timeoutMs, $0.topics) = (5000, [topic]) }, version: 7)
        try cluster.run(until: "node 1 leads") { partition(of: cluster)?.isLeading ?? false }
        return cluster
    }

    private func partition(of cluster: ClusterFixture) -> Partition? { cluster.members[1]?.cores.flatMap { $0.engine.all }.first }

    private func delayedCount(_ cluster: ClusterFixture) -> Int {
        cluster.members.values.flatMap(\.cores).reduce(0) { $0 + $1.gateway.appendQueues.delayedCount }
    }

    @Test(arguments: [(false, false), (true, false), (false, true)])
    func aBurstPastALimitIsStoredInOrder(isForwarded: Bool, limitsMemory: Bool) throws {
        let cluster = try cluster {
            if limitsMemory { $0.limits.memory.bytesMax = 400_000 } else { $0.limits.raft.uncommittedBytesMax = 20_000 }
            if isForwarded { $0.settings["single.address.listeners"] = "plaintext" }
        }
        let client = try ClusterConnection(to: isForwarded ? 2 : 1, of: cluster)
        let pending = try (0..<30).map { number in
            let sent = try client.submit(try produce(bytes: number % 2 == 0 ? 9000 : 10), version: 11)
            // No frame is delivered, so nothing is committed yet.
            cluster.run(isForwarded ? 2 : 1)
            return sent
        }
        #expect(try pending.map { try client.receive($0).only.baseOffset } == Array(0..<30))
        #expect(delayedCount(cluster) > 0)
    }

    @Test func waitingBatchesWithoutAcknowledgementOutliveTheirConnectionAndHoldMemory() throws {
        let cluster = try cluster { $0.limits.raft.uncommittedBytesMax = 20_000 }
        let client = try ClusterConnection(to: 1, of: cluster)
        for _ in 0..<10 { try client.submit(try produce(bytes: 9000, acks: 0), version: 11) }
        client.connection.closedByPeer()
        cluster.run(1)
        #expect(client.connection.coreConnections.budget.bytesUsed > 7 * 9000)
        cluster.settle()
        #expect(partition(of: cluster)?.highWatermark == 10 && client.connection.coreConnections.budget.bytesUsed == 0)
    }

    @Test func aRequestDoesNotTimeOutWhileEarlierOnesFinish() throws {
        let cluster = try cluster { $0.limits.raft.uncommittedBytesMax = 10_000 }
        let client = try ClusterConnection(to: 1, of: cluster)
        let pending = try (0..<15).map { _ in try client.submit(try produce(bytes: 9000, timeout: 1000), version: 11) }
        for _ in 0..<15 {
            cluster.delaysFrames = true
            try cluster.advance(by: .milliseconds(100))
            cluster.delaysFrames = false
            cluster.deliver()
        }
        #expect(client.connection.requestsInFlight > 0)
        #expect(try pending.map { try client.receive($0).only.baseOffset } == Array(0..<15))
    }

    @Test func aLeadershipTransferThatFailsRejectsNoBatch() throws {
        let cluster = try cluster()
        let client = try ClusterConnection(to: 1, of: cluster)
        let replica = try #require(partition(of: cluster)?.replica)
        cluster.paused = [2]
        try replica.raft.transferLeadership(to: VoterID(node: NodeID(2), directory: 2))
        replica.core.markDirty(replica)
        #expect(try client.send(try produce(), version: 11).only.baseOffset == 0)
        #expect(delayedCount(cluster) == 1)
    }

    @Test func aSmallBatchDoesNotOvertakeOneThatAFullDiskHasRejected() throws {
        var limits = Limits()
        (limits.groups.shards, limits.journal.freeBytesReserve, limits.journal.growthBytes) = (1, 1 << 20, 64 << 10)
        let fixture = try NodeFixture(partitions: 1, limits: limits)
        try fixture.restart { disk in
            disk.fill(leaving: (1 << 20) + 500_000)
            return disk
        }
        func codes(_ sizes: [Int]) throws -> [ErrorCode] {
            try sizes.map {
                let request = try produce(bytes: $0, to: NodeFixture.topic)
                return try fixture.ask(request, version: 11, on: fixture.connect(), as: ProduceResponse.self).only.errorCode
            }
        }
        #expect(try codes([10, 1_000_000, 10]) == [.none, .kafkaStorageError, .kafkaStorageError])
        fixture.environment.simulatedDisk.faults.capacity = .max
        fixture.advance(by: .seconds(1))
        #expect(try codes([10]) == [.none])
    }

    @Test(arguments: [true, false])
    func forwardedBatchesDoNotOvertakeOneThatWasLostWithItsLeader(clientBacksOff: Bool) throws {
        let cluster = try cluster { $0.settings["single.address.listeners"] = "plaintext" }
        let client = try ClusterConnection(to: 2, of: cluster)
        #expect(try client.send(try produce(), version: 11).only.baseOffset == 0)
        cluster.isolated = [1]
        #expect(try client.send(try produce(), version: 11).only.errorCode == .requestTimedOut)
        // The client has sent this one before the error reached it.
        #expect(try client.send(try produce(), version: 11).only.errorCode == .notLeaderOrFollower)
        if clientBacksOff {
            try cluster.advance(by: .milliseconds(100))
            #expect(try client.send(try produce(), version: 11).only.baseOffset == 1)
        } else {
            try #require(cluster.members[2]).environment.advance(by: .milliseconds(10))
            #expect(try client.send(try produce(), version: 11).only.errorCode == .notLeaderOrFollower)
        }
    }
}

extension ProduceResponse {
    fileprivate var only: PartitionProduceResponse { responses[0].partitionResponses[0] }
}
