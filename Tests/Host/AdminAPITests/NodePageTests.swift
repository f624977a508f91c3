import Environment
import Foundation
import TestTraits
import Testing

@testable import AdminAPI

@Suite(.realTime) struct NodePageTests {
    @Test func aNodeIsReadyWhenClientsAreLetInAndNotBefore() async throws {
        let node = try TestNode()
        #expect(await node.ask("/live").status == 200)
        #expect(await node.ask("/ready").status == 503)
        #expect(await node.ask("/status").status == 503)
        #expect(try MetricsPage(await node.ask("/metrics").text).samples["martlet_ready"]?.first?.value == 0)
        #expect(try MetricsPage(await node.ask("/metrics").text).samples["martlet_healthy"]?.first?.value == 0)
        try await node.open()
        // It elects itself, and is registered, in a moment.
        while await !node.ask("/ready").text.contains("about to accept clients") { try await Task.sleep(for: .milliseconds(5)) }
        #expect(await node.ask("/ready").status == 503)
        #expect(await node.ask("/ready?partial").status == 503)
        #expect(await node.ask("/ready?in-sync").status == 503)
        try node.letClientsIn()
        #expect(await node.ask("/ready") == (200, "ready\n"))
        #expect(await node.ask("/ready?partial") == (200, "ready\n"))
        #expect(await node.ask("/ready?in-sync") == (200, "ready\n"))
        #expect(await node.ask("/live") == (200, "all 2 cores are responsive\n"))
        node.router.stops()
        #expect(await node.ask("/ready") == (503, "not ready: this node is stopping\n"))
        #expect(await node.ask("/ready?partial").status == 503)
        #expect(await node.ask("/live").status == 200)
        try await node.close()
    }

    @Test func aNodeDescribesItself() async throws {
        let node = try TestNode()
        try await node.open()
        while await !node.ask("/ready").text.contains("about to accept clients") { try await Task.sleep(for: .milliseconds(5)) }
        try node.letClientsIn()

        let page = try MetricsPage(await node.ask("/metrics").text)
        #expect(page.samples["martlet_ready"]?.first?.value == 1)
        #expect(page.samples["martlet_info"]?.first?.labels["version"] == "1.2.3")
        let coordinators = page.samples["martlet_raft_groups"]?.first { $0.labels == ["kind": "coordinator", "role": "leader"] }
        #expect(coordinators?.value == 96)
        #expect(page.samples["martlet_journal_sync_duration_seconds_count"]?.first.map { $0.value > 0 } == true)

        let status = try JSONDecoder().decode(Status.self, from: Data(await node.ask("/status").text.utf8))
        #expect(status.ready && status.node == 1 && status.nodes.map(\.id) == [1] && status.nodes[0].lives)
        #expect(status.nodes[0].leads == ["metadata": 1, "coordinator": 96])
        #expect(["Stable", "Assigning", "Reconciling"].allSatisfy { status.groups[$0] == 0 } && status.groups.count == 7)
        #expect(await node.ask("/debug/groups/none") == (404, "there is no such group\n"))
        #expect(await node.ask("/debug/connections").status == 200)
        try await node.close()
    }

    private struct Status: Decodable {
        struct Peer: Decodable {
            var id: Int
            var lives: Bool
            var leads: [String: Int]
        }
        var ready: Bool
        var node: Int
        var nodes: [Peer]
        var groups: [String: Int]
    }

    @Test func onlyLocalClientsChangeTheLogLevel() async throws {
        let node = try TestNode()
        #expect(await node.ask("/log-level") == (200, "info\n"))
        #expect(await node.ask("/log-level", .PUT, body: "debug", isLocal: false).status == 403)
        #expect(await node.ask("/log-level", .PUT, body: "loud").status == 400)
        #expect(node.logLevel.level == .info)
        #expect(await node.ask("/log-level", .PUT, body: "debug\n") == (200, "debug\n"))
        #expect(node.logLevel.level == .debug)
        #expect(await node.ask("/live", .PUT, body: "debug") == (405, "this page accepts only GET, HEAD\n"))
        #expect(await node.ask("/nothing").status == 404)
        try await node.close()
    }
}
