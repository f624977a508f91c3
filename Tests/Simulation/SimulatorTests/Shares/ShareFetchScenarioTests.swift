import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import ShareDelivery
import Storage
import Synchronization
import Testing

@testable import Simulator

@Suite struct ShareFetchScenarioTests {
    @Test func aBacklogThatCannotBeDownloadedDoesNotStopLocalRecords() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        _ = try cluster.share(.initialize(epoch: 1, startOffset: 4))
        try cluster.dropLocalCopies()
        cluster.store.intercept { _ in .unavailable("it is down") }
        try cluster.appendRecords(1)
        let worker = try ScriptedWorker(cluster)
        try #require(try worker.fetch() + worker.fetch() == [5])
        try worker.acknowledge([5], .accept)
        cluster.store.intercept(nil)
        try cluster.run(for: .seconds(10))
        #expect(try worker.fetch() + worker.fetch() == [4])
    }
}
