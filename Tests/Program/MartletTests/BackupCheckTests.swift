import ClusterTools
import KafkaClient
import Testing

struct BackupCheckTests {
    private var account = NodeAccount()
    private let partitions: [TopicPartition: [Int32]] = [TopicPartition("t", 0): [1, 2, 4], TopicPartition("t", 1): [2, 3, 4]]

    init() {
        account.metadataVoters = [1, 2, 3]
        account.nodeStates = [1: "active", 2: "active", 3: "active", 4: "active"]
    }

    private func check(_ nodes: Int32...) throws -> BackupCheck {
        try BackupCheck(of: Set(nodes), partitions: partitions, account: account)
    }

    @Test func aBackupNeedsEveryPartitionAndTheCoordinators() throws {
        #expect(try check(2).isComplete)
        #expect(try check(1, 4).isComplete)
        #expect(try check(1).missingPartitions == ["t-1"])
        let withoutCoordinators = try check(4)
        #expect(!withoutCoordinators.isComplete && withoutCoordinators.missingPartitions.isEmpty)
    }

    @Test mutating func coordinatorsThatLagAreNoCompleteBackup() throws {
        account.shardsLacking = 1
        let lagging = try check(2)
        #expect(!lagging.isComplete)
    }

    @Test func anUnknownNodeIsAnError() {
        #expect(throws: KafkaClientError.self) { try check(2, 5) }
    }
}
