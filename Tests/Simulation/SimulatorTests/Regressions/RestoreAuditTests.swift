import ClusterMetadata
import Environment
import Node
import Testing

@testable import Simulator

/// Uploads succeed in all these cases, so only the audit can show that a restore would not.
struct RestoreAuditTests {
    private func makeCluster() throws -> ScriptedCluster {
        let cluster = try ScriptedCluster.archiving { ($0.auditInterval, $0.delayMax) = (.seconds(2), .seconds(1)) }
        try cluster.createPartition(on: [1])
        try cluster.archiveRecords(1)
        try cluster.run(for: .seconds(15))
        try #require(cluster.problems(on: 1).isEmpty)
        return cluster
    }

    private func problem(of cluster: ScriptedCluster) -> String? {
        cluster.node(1)?.problems.all.first { $0.kind == .archiveNotRestorable }?.text
    }

    @Test(arguments: ["topics/", "groups/", "offset-files/0000000001-"])
    func aListingThatARestoreNeedsIsReportedWhileItFails(suffix: String) throws {
        let cluster = try makeCluster()
        cluster.store.intercept { request in
            if case .list(let prefix) = request, prefix.hasSuffix(suffix) { .refused("no listing today") } else { nil }
        }
        try cluster.run(for: .seconds(5))
        #expect(problem(of: cluster) == nil, "a short outage is no problem")
        try cluster.run(for: .seconds(10))
        #expect(problem(of: cluster)?.contains("no listing today") == true)
        cluster.store.intercept(nil)
        try cluster.run(for: .seconds(3))
        #expect(problem(of: cluster) == nil)
    }

    @Test func aLostClusterManifestIsReportedUntilANewControllerWritesIt() throws {
        let cluster = try makeCluster()
        for copy in ["a", "b"] { cluster.bucket.lose("\(ClusterManifest.name(ownerEpoch: 1)).\(copy)") }
        try cluster.run(for: .seconds(15))
        #expect(problem(of: cluster)?.contains("cluster manifest is lost") == true)
        try cluster.restart()
        try cluster.run(for: .seconds(15))
        #expect(problem(of: cluster) == nil)
    }
}
