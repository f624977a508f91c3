import ClusterHealth
import Environment
import Gateway
import Node
import NodeFixtures
import Raft
import SimulatedDisk
import Synchronization
import Testing

@testable import Storage

@Suite struct HangingCompactionTests {
    /// Opening each file takes this long. Either way, the whole pass takes longer than a step may.
    @Test(arguments: [(140, false), (400, true)]) func aCompactionIsReportedOnlyWhileAStepHangs(seconds: Int, isReported: Bool) throws {
        let script = PartitionScript(try ClusterFixture(nodes: 1) { $0.settings = ["log.cleaner.backoff.ms": "20000"] })
        try script.create(on: [1], policy: "compact")
        for key in ["a", "b", "c", "d", "e", "f"] { try script.write(key, "value") }
        // After a restart, no segment file is open.
        try script.cluster.stop(1)
        try script.cluster.start(1)
        let member = try #require(script.cluster.members[1])
        let (node, environment, log) = (member.node, member.environment, try #require(script.partition(on: 1)).state.log)
        let seen = Mutex<[[String]]>([])
        nonisolated(unsafe) let isCompacting = { log.isCleaning }
        environment.simulatedDisk.beforeOpening { path in
            guard path.hasSuffix(".log"), isCompacting() else { return }
            environment.advance(by: .seconds(seconds))
            seen.withLock { $0.append(Self.reports(of: node)) }
        }
        for _ in 0..<22 { try script.cluster.advance(by: .seconds(1)) }
        environment.simulatedDisk.beforeOpening(nil)
        let reports = seen.withLock { $0 }
        try #require(reports.count > 2)
        #expect(reports.joined().contains { $0.contains("-0: it has made no progress for 400 s") } == isReported, "\(reports)")
        #expect(isReported || reports.joined().isEmpty)
        #expect(Self.reports(of: node).isEmpty)
    }

    private static func reports(of node: Node) -> [String] {
        HealthVerdict(node.gateway.health.facts).problems.filter { $0.kind == .notCompacted }.map(\.text)
    }
}
