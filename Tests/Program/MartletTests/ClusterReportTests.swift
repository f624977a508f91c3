import ClusterHealth
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import KafkaClient
@testable import ClusterTools

struct ClusterReportTests {
    private let now = WallTime(milliseconds: 1_800_000_000_000)

    private func view(_ partitions: [(leader: Int32, replicas: [Int32], inSync: [Int32])], controller: Int32 = 1) -> ClusterSurvey {
        let view = ClusterView(
            MetadataResponse.with { response in
                response.clusterId = "c"
                response.controllerId = controller
                response.brokers = [Int32(2), 1].map { id in
                    .with {
                        $0.nodeId = id
                        $0.host = "h\(id)"
                        $0.port = 9092
                    }
                }
                response.topics = [
                    .with { topic in
                        topic.name = "t"
                        topic.partitions = partitions.enumerated().map { index, partition in
                            .with {
                                $0.partitionIndex = Int32(index)
                                $0.leaderId = partition.leader
                                $0.replicaNodes = partition.replicas
                                $0.isrNodes = partition.inSync
                            }
                        }
                    }
                ]
            })
        return ClusterSurvey(view: view, now: now)
    }

    /// The response of a node that has contact with the other one.
    private func response(of node: Int32, _ change: (inout NodeAccount) -> Void = { _ in }) -> ClusterSurvey.Response {
        var account = NodeAccount()
        (account.node, account.clusterID, account.hears) = (node, "c", [3 - node])
        change(&account)
        return .account(account)
    }

    @Test func aFullyReplicatedClusterIsHealthyAndItsLeadersAreCounted() {
        let report = ClusterReport(view([(1, [1, 2], [1, 2]), (2, [2, 1], [1, 2]), (2, [1, 2], [2, 1])]))
        #expect(report.nodes.map(\.id) == [1, 2])
        #expect(report.nodes.map(\.leads) == [1, 2])
        #expect(report.nodes.map(\.preferred) == [2, 1])
        #expect(report.nodes.map(\.inSync) == [3, 3])
        #expect(report.isWell)
        #expect(report.lines.last == "all is well")
    }

    /// A single-address listener whose one partition has these replicas in sync.
    private func singleAddress(inSync: [Int32]) -> ClusterSurvey {
        let broker = NodeID.singleAddress.rawValue
        var survey = view([(broker, [1, 2, 3], inSync)], controller: broker)
        survey.view.brokers.removeLast()
        survey.view.brokers[0].id = broker
        return survey
    }

    @Test func aSingleAddressIsHealthyForAUserWhoMayNotDescribeTheCluster() {
        var survey = singleAddress(inSync: [1, 2, 3])
        survey.view.reveal(.with { $0.errorCode = .clusterAuthorizationFailed })
        survey.bootstrapAccounts = [NodeAccount()]
        let report = ClusterReport(survey)
        #expect(report.problems.isEmpty && !report.isComplete && report.lines[0] == "cluster c  controller unknown")
        #expect(report.nodes.map(\.id) == [1, 2, 3] && report.nodes.allSatisfy { $0.leads == nil && $0.problem == nil })
    }

    @Test func theBrokerOfASingleAddressDoesNotHideWhatHasNoLeader() {
        var survey = singleAddress(inSync: [])
        survey.view.reveal(.with { $0.topics = [.with { $0.partitions = [.with { $0.errorCode = .leaderNotAvailable }] }] })
        #expect(ClusterReport(survey).problems.map(\.kind) == [.noController, .noLeader])
    }

    @Test func aReassignmentThatEndsOrBeginsDuringTheSurveyIsNoOutage() async throws {
        var survey = view([(1, [1, 2], [1]), (1, [1], [1]), (1, [1, 2], [1])])
        let later = view([(1, [1, 2], [1, 2]), (1, [1, 2], [1]), (1, [1, 2], [1])]).view
        survey.view = try await survey.confirmedView { later }
        #expect(ClusterReport(survey).withoutMajority.map(\.partition) == [2])
    }

    @Test func theReportNamesEverythingThatIsMissing() {
        let report = ClusterReport(view([(-1, [1, 2], [1]), (2, [2, 1], [2]), (2, [3, 2], [2, 3])]))
        #expect(report.withoutLeader.map(\.partition) == [0])
        // Of two replicas one is no majority.
        #expect(report.withoutMajority.map(\.partition) == [1])
        #expect(report.withoutMajority.first?.missing == [1])
        #expect(report.underReplicated.isEmpty)
        #expect(report.unknownNodes == [3])
        #expect(!report.isWell)
        #expect(report.lines.contains("  t-1: replicas 2, 1, missing on 1"))
    }

    @Test func aCertificateThatExpiresWithinAMonthIsTheOnlyProblemReported() {
        func report(endingIn days: Int64...) -> ClusterReport {
            var survey = view([(1, [1], [1])])
            survey.responses[2] = response(of: 2) { account in
                account.certificates = days.map { .init(file: "/n.pem", end: WallTime(milliseconds: now.milliseconds + $0 * 86_400_000)) }
            }
            return ClusterReport(survey)
        }
        #expect(report(endingIn: 30).lines.last == "all is well")
        let soon = report(endingIn: 29, 30)
        #expect(soon.lines.suffix(2).first == "1. the certificate in /n.pem on node 2 expires in 29 days, on 2027-02-13 [certificate_ends]")
        #expect(soon.lines.last?.hasPrefix("   -> replace the certificate") == true)
        #expect(soon.hasOnlyWarnings && soon.nodes[1].certificates.map(\.daysLeft) == [29, 30])
        #expect(report(endingIn: -1).lines.suffix(2).first?.contains("expired on 2027-01-14") == true)
    }

    @Test func addressesThatAllLeadToOneNodeAreUnhealthy() {
        var survey = view([])
        survey.responses = [1: response(of: 1), 2: response(of: 1)]
        let report = ClusterReport(survey)
        #expect(report.problems.map(\.text) == ["node 2 advertises h2:9092, but that address leads to node 1"])
        #expect(!report.hasOnlyWarnings && report.nodes[1].problem != nil && report.nodes[1].answersInMs == nil)
    }

    @Test func aSharedAddressIsFoundAlsoWhereNoNodeSaysWhichItIs() {
        var survey = view([])
        survey.view.brokers[1].address = survey.view.brokers[0].address
        survey.responses = [1: .account(NodeAccount()), 2: .account(NodeAccount())]
        let report = ClusterReport(survey)
        #expect(report.problems.map(\.kind) == [.advertisedWrongly])
        #expect(report.lines.contains { $0.hasPrefix("the nodes' own problems and states were not checked") })
    }

    @Test func nodesThatDoNotReportOnThemselvesMakeTheReportIncomplete() {
        var survey = view([])
        survey.responses = [1: .account(NodeAccount()), 2: .account(NodeAccount())]
        let report = ClusterReport(survey)
        #expect(!report.isWell && report.hasOnlyWarnings && !report.isComplete)
        #expect(report.nodes.map(\.state) == ["unknown", "unknown"])
        #expect(report.nodesThatMayStop.isEmpty && report.refusal(toStop: 1) == .incompleteReport)
        #expect(report.refusal(toStop: 7) == .incompleteReport)
        #expect(report.lines.last == "no problem was found, but the check is incomplete")
        survey.responses = [1: response(of: 1), 2: response(of: 2)]
        #expect(ClusterReport(survey).isComplete)
    }

    @Test func aFullDiskIsAReasonNotToStopTheOtherNodes() {
        var survey = view([])
        let problem = NodeAccount.Problem(kind: "disk_full", text: "full", remedy: "enlarge it")
        survey.responses[2] = response(of: 2) { $0.problems = [problem] }
        #expect(ClusterReport(survey).reasonsNotToStop(1) == ["node 2: full"])
        #expect(ClusterReport(survey).reasonsNotToStop(2).isEmpty)
        #expect(ClusterReport(survey).refusal(toStop: 2)?.description.contains("fewer than three nodes") == true)
        #expect(ClusterReport(survey).refusal(toStop: 1)?.description == "do not stop node 1: node 2: full")
        #expect(ClusterReport(survey).refusal(toStop: 7) == .unlisted(node: 7))
        #expect(ClusterReport(survey).lines.contains("no node may be stopped now"))
    }

    @Test func theBootstrapNodeShowsThatNodesWithUselessAddressesAreRunning() {
        var survey = view([])
        survey.responses = [1: .failed("refused"), 2: .failed("refused")]
        var account = NodeAccount()
        (account.node, account.hears) = (1, [2])
        survey.bootstrapAccounts = [account]
        #expect(ClusterReport(survey).problems.map(\.kind) == [.advertisedWrongly, .advertisedWrongly])
    }

    @Test func aClusterWithoutAControllerIsUnhealthy() {
        #expect(!ClusterReport(view([], controller: -1)).isWell)
    }

    @Test func aScreenNamesAFewAndCountsTheRest() {
        let lines = ClusterReport(view(Array(repeating: (-1, [1], []), count: 12))).lines
        #expect(lines.filter { $0.hasPrefix("  t-") }.count == 10)
        #expect(lines.contains("  and 2 more (--output json lists all)"))
    }
}
