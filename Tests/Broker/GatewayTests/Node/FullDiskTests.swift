import Environment
import KafkaMessages
import KafkaProtocol
import Node
import NodeFixtures
import SimulatedDisk
import Testing

/// A node must come up on a full disk: only then can somebody make space through it.
@Suite struct FullDiskTests {
    private static var limits: Limits {
        var limits = Limits()
        limits.groups.shards = 3
        limits.journal.freeBytesReserve = 1 << 20
        limits.journal.growthBytes = 64 << 10
        return limits
    }

    private func create(_ name: String) -> CreateTopicsRequest {
        .with {
            $0.timeoutMs = 1000
            $0.topics = [
                .with {
                    $0.name = name
                    $0.numPartitions = 1
                    $0.replicationFactor = 1
                }
            ]
        }
    }

    /// From less than a quarter of the reserve to not a byte.
    /// Where the file system copies on write, nothing keeps its space by having been written.
    @Test(arguments: [Int64(200_000), 1000, 0], [false, true])
    func aNodeThatStartsOnAFullDiskIsReadyAndDeletes(free: Int64, copiesOnWrite: Bool) throws {
        let disk = SimulatedDisk(seed: 3)
        disk.faults.copiesOnWrite = copiesOnWrite
        let fixture = try NodeFixture(limits: Self.limits, disk: disk)
        // Ends if the node is not ready.
        try fixture.restart { disk in
            disk.fill(leaving: free)
            return disk
        }
        let client = fixture.connect()
        let refused: CreateTopicsResponse = try fixture.ask(create("u"), version: 7, on: client)
        #expect(refused.topics.map(\.errorCode) == [.kafkaStorageError])
        let deletion = DeleteTopicsRequest.with {
            $0.timeoutMs = 1000
            $0.topicNames = [NodeFixture.topic]
        }
        let deleted: DeleteTopicsResponse = try fixture.ask(deletion, version: 5, on: client)
        #expect(deleted.responses.map(\.errorCode) == [.none])
        let member = SimulatedMember(fixture, group: "g")
        var (joining, code) = (member, ErrorCode.none)
        code = try joining.joinAlone()
        #expect(code == .coordinatorNotAvailable)
        fixture.environment.simulatedDisk.faults.capacity = .max
        fixture.advance(by: .seconds(1))
        let made: CreateTopicsResponse = try fixture.ask(create("u"), version: 7, on: client)
        #expect(made.topics.map(\.errorCode) == [.none])
    }
}
