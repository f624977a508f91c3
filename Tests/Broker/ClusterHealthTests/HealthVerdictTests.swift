import ClusterHealth
import Environment
import Foundation
import Testing

struct HealthVerdictTests {
    private let now = WallTime(milliseconds: 1_800_000_000_000)

    private func ids(_ numbers: [Int32]) -> [NodeID] { numbers.map { NodeID($0) } }

    private func partition(
        _ replicas: [Int32], leader: Int32? = 1, missing: [Int32] = [], isMoving: Bool = false
    ) -> HealthFacts.Partition {
        .init(topic: "t", index: 0, leader: leader.map { NodeID($0) }, replicas: ids(replicas), missing: ids(missing), isMoving: isMoving)
    }

    /// The verdict on nodes that respond and hear each other, after a change.
    private func verdict(nodes: Int32 = 3, down: [Int32] = [], _ change: (inout HealthFacts) -> Void = { _ in }) -> HealthVerdict {
        var facts = HealthFacts(now: now)
        facts.nodes = (1...nodes).map { id in
            guard !down.contains(id) else { return .init(NodeID(id), contact: .failed(reason: "refused")) }
            return .init(
                NodeID(id), contact: .responds, report: NodeReport(peers: ids((1...nodes).filter { $0 != id && !down.contains($0) })))
        }
        facts.metadataVoters = ids(Array(1...min(3, nodes)))
        change(&facts)
        return HealthVerdict(facts)
    }

    /// For example "node_down degraded 3".
    private func summary(_ verdict: HealthVerdict) -> [String] {
        for problem in verdict.problems { #expect(!problem.text.isEmpty && !problem.remedy.isEmpty) }
        #expect(verdict.isWell == verdict.problems.isEmpty)
        return verdict.problems.map { "\($0.kind) \($0.severity)" + ($0.node.map { " \($0)" } ?? "") }
    }

    @Test func aReplicationFactorOfOneIsNamedOnThreeNodes() {
        #expect(verdict(nodes: 1) { $0.partitions = [partition([1])] }.isWell)
        let single = verdict { $0.partitions = [partition([1]), partition([2]), partition([1, 2, 3])] }
        #expect(
            summary(single) == ["too_few_voters warning"] && single.problems[0].text.contains("1 topic (t)") && single.neededNodes.isEmpty)
        #expect(verdict(nodes: 5) { $0.partitions = [partition([1, 2, 3, 4])] }.isWell)
    }

    @Test func aNodeThatRejectsClientsOnPurposeIsNotReportedAsAdvertisedWrongly() {
        let excluded = verdict {
            $0.nodes[2] = .init(NodeID(3), contact: .failed(reason: "refused"))
            $0.nodes[2].securityProblems = [.init(.servesNoClient, "it serves no client", remedy: "restart it")]
            $0.nodes[1].securityProblems = [.init(.listenerMissing, "it lacks a listener", remedy: "add it")]
        }
        #expect(summary(excluded) == ["listener_missing warning 2", "serves_no_client degraded 3"])
    }

    @Test func aDrainedNodeIsNotHealthyButBlocksNoScript() {
        let drained = verdict { $0.nodes[1].state = .drained }
        #expect(summary(drained) == ["node_drained warning 2"])
        #expect(drained.hasOnlyWarnings && drained.problems[0].remedy.contains("martlet cluster activate 2"))
    }

    @Test func aLeavingNodeIsStuckIfNoNodeCanTakeItsReplicas() {
        func leaving(nodes: Int32) -> HealthVerdict {
            verdict(nodes: nodes) {
                $0.nodes[2].state = .leaving
                $0.partitions = [partition([1, 2, 3])]
            }
        }
        #expect(summary(leaving(nodes: 4)) == ["node_leaving degraded 3"])
        #expect(summary(leaving(nodes: 3)) == ["node_leaving degraded 3", "move_stuck degraded 3"])
        #expect(!leaving(nodes: 4).hasOnlyWarnings)
    }

    @Test func twoVotersSurviveNoLoss() {
        #expect(summary(verdict { $0.metadataVoters = ids([1, 2]) }) == ["too_few_voters degraded"])
        #expect(summary(verdict { $0.metadataVoters = ids([1]) }) == ["too_few_voters degraded"])
        #expect(summary(verdict(nodes: 2)) == ["too_few_voters warning"])
        #expect(summary(verdict(nodes: 2) { $0.metadataVoters = ids([1]) }) == ["too_few_voters warning"])
        #expect(summary(verdict { $0.partitions = [partition([1, 2])] }) == ["too_few_voters warning"])
        #expect(verdict { ($0.partitions, $0.isMartlet) = ([partition([1, 2])], false) }.isWell)
    }

    @Test func theMinimumOfInSyncReplicasDecidesWhatAPartitionSurvives() {
        func judge(_ replicas: [Int32], minimum: Int?, missing: [Int32] = [], isElected: Bool = true) -> HealthVerdict {
            var described = partition(replicas, missing: missing)
            described.inSyncMin = minimum
            described.hasElectedLeader = isElected
            return verdict { $0.partitions = [described] }
        }
        #expect(judge([1, 2], minimum: 1).isWell && judge([1, 2], minimum: 1).survival?.nodes == 1)
        #expect(summary(judge([1, 2], minimum: 1, missing: [2])) == ["under_replicated degraded"])
        #expect(summary(judge([1, 2], minimum: 1, missing: [2], isElected: false)) == ["no_majority unavailable"])
        #expect(judge([1, 2], minimum: nil).neededNodes == [NodeID(1): "t", NodeID(2): "t"])
        #expect(judge([1, 2, 3], minimum: 3).neededNodes.count == 3 && judge([1, 2, 3], minimum: 3).survival?.nodes == 0)
        #expect(summary(judge([1, 2, 3], minimum: 3, missing: [3])).first == "under_min_isr unavailable")
    }

    @Test func missingLeadersAndReplicasAreReported() {
        #expect(summary(verdict { $0.hasController = false }) == ["no_controller unavailable"])
        #expect(summary(verdict { $0.shardsWithoutLeader = 1 }) == ["no_coordinator unavailable"])
        #expect(summary(verdict { $0.shardsUnderReplicated = 1 }) == ["under_replicated degraded"])
        #expect(summary(verdict { $0.partitions = [partition([1, 2, 3], leader: nil)] }) == ["no_leader unavailable"])
        #expect(summary(verdict { $0.partitions = [partition([1, 2, 3], missing: [3])] }) == ["under_replicated degraded"])
        #expect(summary(verdict { $0.partitions = [partition([1, 2, 3], missing: [2, 3])] }) == ["no_majority unavailable"])
        #expect(summary(verdict { $0.partitions = [partition([1, 2, 4])] }) == ["node_unknown degraded 4"])
        #expect(summary(verdict { $0.metadataVoters = ids([1, 2, 4]) }) == ["node_unknown degraded 4"])
    }

    @Test func manyPartitionsMakeOneProblem() {
        let problems = verdict {
            $0.partitions = Array(repeating: partition([1, 2, 3], missing: [3]), count: 1000)
            $0.shardsUnderReplicated = 2
        }.problems
        #expect(problems.map(\.text) == ["under-replicated: 1000 partitions (t-0, t-0, t-0 and others) and 2 coordinator shards"])
    }

    @Test func aMoveIsStuckOnlyIfItWaitsForANodeThatIsDown() {
        let growing = partition([1, 2, 3], missing: [2, 3], isMoving: true)
        #expect(summary(verdict { $0.partitions = [growing] }) == ["under_replicated degraded"])
        #expect(
            summary(verdict(down: [3]) { $0.partitions = [growing] })
                == ["node_down degraded 3", "under_replicated degraded", "move_stuck degraded 3"])
    }

    @Test(arguments: [true, false]) func onlyTheRemedyOfAMoveNamesTheThrottles(isMoving: Bool) {
        let copying = partition([1, 2, 4, 3], missing: [4], isMoving: isMoving)
        let found = verdict(nodes: 4) { $0.partitions = [copying] }
        #expect(found.problems.first { $0.kind == .underReplicated }?.remedy.contains("throttle") == isMoving)
    }

    @Test func theVotersOfAReassignmentDecideItsMajority() {
        var healing = partition([1, 2, 4, 3], missing: [3, 4], isMoving: true)
        healing.former = ids([1, 2, 3])
        let found = verdict(nodes: 4, down: [3]) { $0.partitions = [healing] }
        #expect(summary(found) == ["node_down degraded 3", "under_replicated degraded"])
        healing.missing = ids([2, 3])
        #expect(healing.condition == .withoutMajority)
    }

    @Test(arguments: [[], [2]] as [[Int32]]) func aNodeWithoutProofOfCatchingUpForbidsEveryStop(missing: [Int32]) {
        let found = verdict {
            $0.partitions = [partition([1, 2, 3], missing: missing)]
            $0.nodes[2].report?.problems = [NodeProblem(.underReplicated, "1 replicas have not caught up", remedy: "wait")]
        }
        #expect(summary(found) == ["under_replicated degraded"] && found.problems[0].culprits == ids(missing + [3]))
        #expect(ids([1, 2, 3]).allSatisfy(found.problems[0].forbidsStopping))
    }

    @Test func aDeadNodeThatHoldsNothingForbidsNoStop() {
        let found = verdict(nodes: 4, down: [4]) { $0.nodes[3].holdsNothing = true }
        #expect(summary(found) == ["node_down degraded 4"] && found.blockers.isEmpty && !verdict(nodes: 4, down: [4]).blockers.isEmpty)
    }

    @Test func aNodeThatOthersHearIsNotDown() {
        func unreachable(_ contact: HealthFacts.Node.Contact, hasController: Bool = true) -> HealthVerdict {
            verdict { ($0.nodes[2], $0.hasController) = (.init(NodeID(3), contact: contact), hasController) }
        }
        #expect(summary(unreachable(.notTried)) == [])
        #expect(summary(unreachable(.failed(reason: "refused"))) == ["advertised_wrongly unavailable 3"])
        #expect(summary(unreachable(.leadsElsewhere(address: "a:1", to: "node 1"))) == ["advertised_wrongly unavailable 3"])
        let emptied = unreachable(.failed(reason: "refused"), hasController: false).problems
        #expect(emptied.allSatisfy { $0.remedy.contains("martlet cluster recover") && !$0.remedy.contains("advertised") })
        #expect(summary(verdict(down: [3]) { $0.nodes[2].contact = .notTried }) == ["node_down degraded 3"])
    }

    @Test func aNodeWithoutContactIsReported() {
        #expect(summary(verdict { $0.nodes[0].report?.peers = ids([2]) }) == ["nodes_apart degraded 1"])
        #expect(summary(verdict { $0.brokenLinks = [(NodeID(1), NodeID(3))] }) == ["nodes_apart degraded 1"])
        #expect(summary(verdict { $0.nodes[0].report?.metadataAge = .seconds(2) }) == ["stale_metadata degraded 1"])
        #expect(summary(verdict { $0.nodes[0].report?.metadataAge = .seconds(1) }) == [])
        #expect(summary(verdict(nodes: 1) { $0.nodes[0].report?.metadataAge = .seconds(100) }) == [])
    }

    @Test func aNodesOwnProblemsArePassedOnWhateverTheirKind() {
        let kinds = ["slow_disk", "from_the_future", "disk_full", "limit_reached"]
        let found = verdict { $0.nodes[1].report?.problems = kinds.map { .init(.init($0), "text of \($0)", remedy: "remedy of \($0)") } }
        #expect(
            summary(found) == ["slow_disk degraded 2", "from_the_future degraded 2", "disk_full unavailable 2", "limit_reached warning 2"])
        #expect(found.problems.map(\.text) == kinds.map { "node 2: text of \($0)" })
        #expect(found.problems.map(\.remedy) == kinds.map { "remedy of \($0)" })
    }

    @Test(arguments: ["archive_not_owned", "archive_misplaced", "archive_ahead"])
    func aNodeThatLeavesTheArchiveAloneDoesNotAlsoBlameTheObjectStore(kind: String) {
        let found = verdict {
            $0.nodes[0].report?.problems = [kind, "not_archived"].map { .init(.init($0), "text", remedy: "remedy") }
            $0.nodes[0].report?.archive = .init(waitingBytes: 1, diskRoomBytes: 100, failure: "text")
        }
        #expect(summary(found) == ["\(kind) degraded 1"])
    }

    @Test func failingBackgroundWorkAndCertificatesAreWarningsUntilOneHasExpired() {
        func archive(waiting: Int64, failure: String? = nil) -> [String] {
            summary(verdict { $0.nodes[0].report?.archive = .init(waitingBytes: waiting, diskRoomBytes: 100, failure: failure) })
        }
        func certificate(days: Int64) -> [String] {
            let end = WallTime(milliseconds: now.milliseconds + days * 86_400_000)
            return summary(verdict { $0.nodes[0].report?.certificates = [.init(file: "/n.pem", end: end)] })
        }
        #expect(archive(waiting: 100) == [])
        #expect(archive(waiting: 101) == ["not_archived warning 1"])
        #expect(archive(waiting: 0, failure: "403") == ["not_archived warning 1"])
        #expect(certificate(days: 30) == [])
        #expect(certificate(days: 29) == ["certificate_ends warning 1"])
        #expect(certificate(days: -1) == ["certificate_ends degraded 1"])
        #expect(summary(verdict { $0.nodes[0].report?.compactionFailures = [("t-0", "no space")] }) == ["not_compacted warning 1"])
    }

    /// Those of three nodes that may stop.
    private func stoppable(_ verdict: HealthVerdict) -> [Int32] {
        [1, 2, 3].filter { verdict.problems.forbiddingStop(of: NodeID($0)).isEmpty }
    }

    @Test func noProblemForbidsTheRestartThatIsItsRemedy() throws {
        let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../../docs/reference/problems.md")
        let rows = try String(contentsOf: file, encoding: .utf8).split(separator: "\n").map { $0.split(separator: "|") }
        let kinds = HealthProblem.Kind.all.filter { kind in
            rows.contains { $0.first == " `\(kind)` " && $0.last?.lowercased().contains("restart") == true }
        }
        try #require(Set(kinds).isSuperset(of: [.certificateEnds, .servesNoClient, .tokenKeysMissing]))
        for kind in kinds {
            for nodes in [[2], [2, 3], [1, 2, 3]] {
                let found =
                    kind == .certificateEnds ? expired("ssl.keystore.certificate.chain", on: nodes) : report(kind.rawValue, on: nodes)
                #expect(!found.isWell && nodes.allSatisfy { stoppable(found).contains(Int32($0)) }, "\(kind) on \(nodes)")
            }
        }
    }

    @Test func aRestartThatWouldLoseSomethingStaysForbidden() {
        #expect(stoppable(expired("/etc/martlet/ca.pem", on: [2])) == [])
        #expect(stoppable(report("reload_failed")) == [])
        #expect(stoppable(report("serves_no_client", on: [2, 3])) == [2, 3])
        // The majority would depend on a node whose replicas do not work.
        for kind in ["lost_history", "out_of_files", "replica_offline", "writes_stalled"] {
            #expect(stoppable(report(kind, on: [2, 3])) == [] && stoppable(report(kind, on: [2])) == [2], "\(kind)")
        }
    }

    private func expired(_ file: String, on nodes: [Int]) -> HealthVerdict {
        verdict { facts in
            for node in nodes { facts.nodes[node - 1].report?.certificates = [.init(file: file, end: WallTime(milliseconds: 1))] }
        }
    }

    private func report(_ kind: String, on nodes: [Int] = [2]) -> HealthVerdict {
        verdict { facts in
            for node in nodes { facts.nodes[node - 1].report?.problems = [.init(.init(kind), "text", remedy: "remedy")] }
        }
    }

    @Test(arguments: ["dead_letters_stalled", "rebalance_stuck", "limit_reached", "mirror_group_stuck", "mirror_source_written"])
    func anApplicationsProblemNeverBlocksMaintenance(kind: String) {
        let found = report(kind)
        #expect(summary(found) == ["\(kind) warning 2"])
        #expect(stoppable(found) == [1, 2, 3])
    }

    @Test(arguments: ["mirror_source_down", "archive_misplaced", "acls_not_enforced", "transaction_stalled"])
    func aProblemThatCostsNoRedundancyLetsAnyNodeStop(kind: String) {
        let found = report(kind)
        #expect(!found.hasOnlyWarnings)
        #expect(stoppable(found) == [1, 2, 3])
    }

    @Test(arguments: ["disk_full", "slow_disk", "writes_stalled", "lost_history", "from_the_future"])
    func onlyTheNodeOnWhichTheClusterCannotRelyMayStop(kind: String) {
        #expect(stoppable(report(kind)) == [2])
        #expect(stoppable(report(kind, on: [1, 2])) == [])
    }

    @Test func missingRedundancyLetsNoNodeStopUnlessItIsAsConfigured() {
        #expect(stoppable(verdict { $0.partitions = [partition([1, 2, 3], missing: [3])] }) == [])
        #expect(stoppable(verdict { $0.nodes[0].report?.peers = ids([2]) }) == [])
        #expect(stoppable(verdict { $0.metadataVoters = ids([1, 2]) }) == [])
        #expect(stoppable(verdict { $0.partitions = [partition([1, 2])] }) == [1, 2, 3])
    }

    @Test func theDocumentationHasARowForEveryKind() throws {
        let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
            .deletingLastPathComponent()
        let page = try String(contentsOf: root.appendingPathComponent("docs/reference/problems.md"), encoding: .utf8)
        #expect(HealthProblem.Kind.all.filter { !page.contains("\n| `\($0)` | \($0.severity) | \($0.mayStop.rawValue) |") } == [])
    }
}
