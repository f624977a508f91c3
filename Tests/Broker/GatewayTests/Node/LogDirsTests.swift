import Environment
import KafkaMessages
import KafkaProtocol
import NodeFixtures
import Testing

/// A node has one directory for its data, and tells of it what Kafka tells of each of its own.
@Suite struct LogDirsTests {
    private func fixture() throws -> NodeFixture {
        var limits = Limits()
        limits.groups.shards = 3
        return try NodeFixture(partitions: 1, limits: limits)
    }

    @Test func theVolumeIsReportedWithItsSize() throws {
        let fixture = try fixture()
        fixture.environment.simulatedDisk.fill(leaving: 100 << 20)
        let response: DescribeLogDirsResponse = try fixture.ask(
            DescribeLogDirsRequest.with { $0.topics = nil }, version: 4, on: fixture.connect())
        let directory = try #require(response.results.first)
        #expect(directory.usableBytes == 100 << 20)
        #expect(directory.totalBytes > directory.usableBytes)
    }

    @Test func replicasMoveToNoDirectoryThatIsNotThere() throws {
        let fixture = try fixture()
        let own: DescribeLogDirsResponse = try fixture.ask(
            DescribeLogDirsRequest.with { $0.topics = nil }, version: 4, on: fixture.connect())
        let request = AlterReplicaLogDirsRequest.with {
            $0.dirs = ["/elsewhere", own.results[0].logDir].map { path in
                .with {
                    $0.path = path
                    $0.topics = [NodeFixture.topic, "none"].map { topic in
                        .with {
                            $0.name = topic
                            $0.partitions = [0]
                        }
                    }
                }
            }
        }
        let response: AlterReplicaLogDirsResponse = try fixture.ask(request, version: 2, on: fixture.connect())
        #expect(response.results.map(\.topicName) == [NodeFixture.topic, "none"])
        #expect(response.results[0].partitions.map(\.errorCode) == [.logDirNotFound, .none])
        #expect(response.results[1].partitions.map(\.errorCode) == [.logDirNotFound, .unknownTopicOrPartition])
    }
}
