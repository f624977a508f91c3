import ClusterHealth
import Environment
import KafkaMessages
import Testing

@testable import ClusterTools
@testable import KafkaClient
@testable import martlet

struct UpgradeCommandTests {
    private let now = WallTime(milliseconds: 1_800_000_000_000)

    private func lines(_ words: [String], hosts: [String] = ["a", "b"]) throws -> [Int32: String] {
        let nodes = hosts.enumerated().map { ClusterView.Broker(id: Int32($0 + 1), address: BrokerAddress(host: $1, port: 1), rack: nil) }
        return try RestartOptions.parse(words).lines(for: nodes)
    }

    @Test func eachNodeHasALineOfItsOwn() throws {
        let ssh = try lines(["--ssh", "me@{host}", "--sudo", "--unit", "martlet@{id}"])
        #expect(ssh[2] == "ssh -o BatchMode=yes -- me@b 'sudo -n systemctl restart martlet@2'")
        #expect(throws: KafkaClientError.self) { try lines(["--command", "restart"]) }
        #expect(throws: KafkaClientError.self) { try lines(["--ssh", "{host}"], hosts: ["a", "a"]) }
        #expect(throws: KafkaClientError.self) { try lines(["--ssh", "{host}"], hosts: ["a", "b; true"]) }
    }

    @Test(arguments: [
        [], ["--ssh", "a", "--command", "b"], ["--command", "a", "--sudo"], ["--command", ""], ["--ssh", "a", "--settle", "0"],
    ])
    func invalidOptionsAreRejected(words: [String]) {
        #expect(throws: (any Error).self) { _ = try UpgradeCluster.parse(words) }
    }

    @Test func nodesCountAsDoneOnlyForTheSameCommand() throws {
        let turn = UpgradeProgress.Turn(node: 2, activates: true)
        var earlier = UpgradeFile.Entry(clusterID: "c", command: "up")
        earlier.progress = UpgradeProgress(done: [1], turn: turn)
        func resumed(_ command: String, of cluster: String = "c", chosen: [Int32] = [1, 2], fromStart: Bool = false) throws
            -> UpgradeProgress
        {
            var entry = UpgradeFile.Entry(clusterID: cluster, command: command)
            try entry.resume(earlier, chosen: chosen, all: [1, 2, 3], fromStart: fromStart)
            return entry.progress
        }
        #expect(try resumed("up") == earlier.progress)
        #expect(try resumed("back") == UpgradeProgress(turn: turn))
        #expect(try resumed("up", fromStart: true) == UpgradeProgress(turn: turn))
        #expect(throws: KafkaClientError.self) { try resumed("up", of: "other") }
        #expect(throws: KafkaClientError.self) { try resumed("up", chosen: [3]) }
    }

    /// Of three nodes, of which one's answer is changed.
    private func observation(of changed: Int32 = 3, _ change: (inout UpgradeObservation.Answer) -> Void) -> UpgradeObservation {
        let all: [Int32] = [1, 2, 3]
        var response = MetadataResponse()
        response.controllerId = 1
        response.brokers = all.map { id in
            .with {
                $0.nodeId = id
                $0.host = "h\(id)"
            }
        }
        response.topics = [.with { $0.partitions = [.with { ($0.leaderId, $0.replicaNodes, $0.isrNodes) = (1, all, all) }] }]
        var responses: [(node: Int32, answer: Result<UpgradeObservation.Answer, KafkaClientError>)] = []
        for node in all {
            var answer = UpgradeObservation.Answer(view: ClusterView(response), account: NodeAccount(), state: .active)
            (answer.account.node, answer.account.hears) = (node, all.filter { $0 != node })
            if node == changed { change(&answer) }
            responses.append((node, .success(answer)))
        }
        return UpgradeObservation(clusterID: response.clusterId, responses, at: now)
    }

    @Test(arguments: NodeProblem.Kind.all + [NodeProblem.Kind("from_the_future")])
    func itWaitsExactlyWhenTheStatusForbidsAStop(kind: NodeProblem.Kind) throws {
        var survey: ClusterSurvey?
        let observed = observation { answer in
            answer.account.problems = [NodeAccount.Problem(kind: kind.rawValue, text: "the text", remedy: "the remedy")]
            survey = ClusterSurvey(view: answer.view, now: now, responses: [3: .account(answer.account)])
        }
        let report = ClusterReport(try #require(survey))
        let blocks = kind.mayStop != .anyNode
        #expect(observed.lacks.map(\.text) == (blocks ? ["node 3: the text [\(kind)]"] : []))
        #expect((report.refusal(toStop: nil) != nil) == blocks)
        #expect((report.refusal(toStop: 3) != nil) == (kind.mayStop == .noNode))
        #expect(!(blocks && report.hasOnlyWarnings))
        #expect(UpgradeOutcome(restarted: [1], observed).lines.contains("1. node 3: the text [\(kind)]"))
    }

    @Test func aResumedUpgradeRestartsItsBrokenNodeUnlessAnotherLags() {
        func firstStep(inSync: [Int32], mayStop: [Int32]) -> UpgradeCourse.Step {
            let observed = observation { answer in
                answer.state = .drained
                answer.account.problems = [NodeAccount.Problem(kind: "writes_stalled", text: "the text", remedy: "the remedy")]
                answer.account.shardsLacking = 1
                answer.view.topics[0].partitions[0].inSync = inSync
                let report = ClusterReport(ClusterSurvey(view: answer.view, now: now, responses: [3: .account(answer.account)]))
                #expect(report.nodesThatMayStop == mayStop)
            }
            let progress = UpgradeProgress(turn: .init(node: 3, activates: true))
            var course = UpgradeCourse(nodes: [3], progress: progress, rules: .init(patience: .seconds(9), settleTime: .seconds(1)))
            return course.next(observed, command: .succeeded, at: .zero)
        }
        #expect(firstStep(inSync: [1, 2], mayStop: [3]) == .restart(3))
        #expect(firstStep(inSync: [1, 3], mayStop: []) == .wait("the cluster is not healthy: node 3: the text [writes_stalled]"))
    }

    @Test(arguments: ["acls_not_enforced", "security_differs"])
    func securityProblemsAreReportedAfterTheLastNode(kind: String) {
        var last = observation { _ in }
        #expect(UpgradeOutcome(restarted: [1, 2, 3], last).lines == ["restarted nodes 1, 2, 3; the cluster is healthy"])
        last = observation(of: 1) { answer in
            answer.account.nodeStates = [1: "active", 2: "active", 3: "active"]
            answer.account.securityProblems[3] = [NodeAccount.Problem(kind: kind, text: "the text", remedy: "the remedy")]
        }
        #expect(last.lacks.isEmpty)
        let outcome = UpgradeOutcome(restarted: [1, 2, 3], last)
        let expected = ["restarted nodes 1, 2, 3; these problems remain:", "1. node 3: the text [\(kind)]", "   -> the remedy"]
        #expect(outcome.lines == expected)
        #expect(outcome.isSuccess == (kind == "security_differs"))
        #expect(UpgradeOutcome(restarted: [1], last).isSuccess)
    }

    /// Each row has the releases of nodes 1 to 3 before and after the run, and the nodes that it has restarted.
    @Test(
        arguments: [
            (before: "8 8 8", after: "9 9 9", restarted: [1, 2, 3], behind: ""),
            (before: "9 9 9", after: "9 9 9", restarted: [1, 2, 3], behind: ""),
            (before: "9 9 9", after: "8 8 8", restarted: [1, 2, 3], behind: ""),
            (before: "8 8 8", after: "9 8 8", restarted: [1], behind: ""),
            (before: "9 9 9", after: "8 9 9", restarted: [1], behind: ""),
            (before: "8 8 8", after: "9 9 8", restarted: [1, 2, 3], behind: "3"),
            (before: "9 9 8", after: "9 9 8", restarted: [3], behind: "3"),
            (before: "8 9 8", after: "8 9 8", restarted: [2], behind: "2"),
            (before: "9 9 9", after: "8 9 8", restarted: [1, 2, 3], behind: "2"),
            (before: "10 9 10", after: "10 9 10", restarted: [1, 2, 3], behind: "2"),
            (before: "9 9-dev 9", after: "9 9-dev 9", restarted: [1, 2, 3], behind: "2"),
        ] as [(before: String, after: String, restarted: [Int32], behind: String)])
    func anUpgradeFailsIfARestartedNodeIsLeftBehind(before: String, after: String, restarted: [Int32], behind: String) {
        func releases(_ text: String) -> [Int32: String] {
            Dictionary(uniqueKeysWithValues: zip(1..., text.split(separator: " ").map { "0.0.\($0)" }))
        }
        var last = observation { _ in }
        last.releases = releases(after)
        let outcome = UpgradeOutcome(restarted: restarted, last, before: releases(before))
        #expect(outcome.isSuccess == behind.isEmpty)
        #expect(outcome.lines.last?.hasSuffix("repeat the command with --node \(behind)") == !behind.isEmpty)
    }

    @Test func theStatusSaysWhenTheFeatureLevelRises() {
        func outlook(_ supported: String, risesAt: String? = nil) -> String? {
            var facts = ["cluster.feature.level": "19", "cluster.feature.levels": supported]
            facts["cluster.feature.level.rises.ms"] = risesAt
            return FeatureLevels(facts: facts)?.outlook
        }
        #expect(outlook("1@1-19,2@19-19") == nil)
        #expect(outlook("1@1-19,2@19-20") == "it rises to 20 after these nodes are upgraded and run without feature-level-max: 1")
        #expect(outlook("1@19-20,2@19-20", risesAt: "86400000")?.hasPrefix("it rises to 20 at 1970-01-02T00:00:00Z, or with") == true)
    }

    @Test func aRestartedNodeThatServesNoClientStopsItAtOnce() {
        var answer = UpgradeObservation.Answer(view: ClusterView(MetadataResponse()), account: NodeAccount(), state: .active)
        answer.account.securityProblems[2] = [NodeAccount.Problem(kind: "serves_no_client", text: "the text", remedy: "the remedy")]
        var refusing = UpgradeObservation(nodeCount: 3)
        refusing.securityProblems = UpgradeObservation(clusterID: nil, [(node: 1, answer: .success(answer))], at: now).securityProblems
        refusing.silent[2] = "connection refused"
        let rules = UpgradeCourse.Rules(patience: .seconds(300), settleTime: .seconds(1))
        var course = UpgradeCourse(nodes: [2], progress: UpgradeProgress(), rules: rules)
        var steps = [course.next(UpgradeObservation(nodeCount: 3), command: .succeeded, at: .zero)]
        steps.append(course.next(refusing, command: .succeeded, at: .seconds(1)))
        #expect(steps == [.restart(2), .stop(doubt: "node 2 has restarted, but the text: the remedy")])

        // After the operator's fix, the report is outdated until the node has registered again.
        var resumed = UpgradeCourse(nodes: [2], progress: course.progress, rules: rules)
        steps = [resumed.next(refusing, command: .succeeded, at: .zero)]
        steps.append(resumed.next(refusing, command: .succeeded, at: .seconds(1)))
        let why = "node 2 has not come back, and with the settings that it registered last the text: the remedy"
        #expect(steps == [.restart(2), .wait(why)])
    }

    @Test func theWordOfOneNodeIsEnoughToHoldItUp() {
        let whole = observation { _ in }
        #expect(whole.lacks.isEmpty && whole.outages.isEmpty && whole.change == nil)
        #expect(whole.leaderships == [1: 1])
        #expect(observation { $0.view.topics[0].partitions[0].inSync = [1, 3] }.lacks.map(\.node) == [2])
        #expect(observation { $0.account.hears = [2] }.lacks.map(\.node) == [1])
        #expect(observation { $0.account.shardsLacking = 1 }.lacks.count == 1)
        #expect(observation { $0.view.topics[0].partitions[0].replicas = [1, 2] }.outages.keys.sorted() == [1, 2])
        #expect(observation { $0.account.node = 1 }.change != nil)
    }
}
