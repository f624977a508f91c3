import Environment
import KafkaMessages
import KafkaProtocol
import Testing
import TransportSecurity

@testable import KafkaClient
@testable import ClusterTools

/// What facts mean, without a network.
struct DiagnosisTests {
    private let now = WallTime(milliseconds: 1_800_000_000_000)

    /// Three nodes at `nN:9092` that hear each other, dialled at the first; all is well until a test changes something.
    private func facts(_ change: (inout DoctorFacts) -> Void = { _ in }) -> DoctorFacts {
        let view = ClusterView(
            MetadataResponse.with { response in
                response.clusterId = "c"
                response.controllerId = 1
                response.brokers = (Int32(1)...3).map { id in
                    .with {
                        $0.nodeId = id
                        $0.host = "n\(id).example.com"
                        $0.port = 9092
                    }
                }
            })
        var facts = DoctorFacts(now: now, bootstrapServers: [.init(address: view.brokers[0].address, visit: answer(1))], view: view)
        for id in Int32(1)...3 { facts.nodes[id] = answer(id) }
        change(&facts)
        return facts
    }

    private func answer(_ id: Int32, _ change: (inout NodeAccount) -> Void = { _ in }) -> Visit {
        var account = NodeAccount()
        account.node = id
        account.clusterID = "c"
        account.took = .milliseconds(1)
        account.clockAhead = .zero
        account.hears = (1...3).filter { $0 != id }
        change(&account)
        return .answered(Visit.Answer(account: account))
    }

    /// Takes a node out: it answers as `visit` says, and the others do not hear it.
    private func without(_ node: Int32, _ visit: Visit) -> DoctorFacts {
        facts { facts in
            for id in Int32(1)...3 where id != node { facts.nodes[id] = answer(id) { $0.hears?.removeAll { $0 == node } } }
            facts.bootstrapServers[0].visit = answer(1) { $0.hears?.removeAll { $0 == node } }
            facts.nodes[node] = visit
        }
    }

    private func kinds(_ facts: DoctorFacts) -> [Finding.Kind] { Diagnosis(facts).findings.map(\.kind) }

    @Test func aLostMajorityIsTheOnlyFindingAndNamesTheRecovery() {
        var facts = facts { for id in Int32(2)...3 { $0.nodes[id] = .failed(.refused) } }
        #expect(kinds(facts) == [.advertisedWrongly, .advertisedWrongly])
        facts.lostMajority = RecoveryProbe(.lostMajority(survivorPort: 9092))
        let findings = Diagnosis(facts).findings
        #expect(findings.map(\.kind) == [.lostMajority] && findings[0].node == 1)
        #expect(findings[0].what.contains("nodes 2, 3") && findings[0].advice.contains("martlet cluster recover"))
    }

    @Test func theAdviceForALeaderlessPartitionSaysWhenStartingANodeCannotHelp() {
        let partition = ClusterView.Partition(
            index: 0, error: .leaderNotAvailable, leader: -1, leaderEpoch: 0, replicas: [2], inSync: [2], offline: [])
        let topic = ClusterView.Topic(name: "t", id: .zero, error: .none, isInternal: false, partitions: [partition])
        let running = facts { $0.view?.topics = [topic] }
        #expect(Diagnosis(running).lines.joined().contains("are running; if their logs report lost disks, run `martlet cluster recover"))
        #expect(Diagnosis(running).lines.contains { $0.hasSuffix(" [no_leader]") })
        var down = without(2, .failed(.refused))
        down.view?.topics = [topic]
        #expect(!Diagnosis(down).lines.joined().contains("are running; if their logs report lost disks"))
    }

    @Test func aClusterWhoseNodesRespondIsHealthy() {
        let diagnosis = Diagnosis(facts())
        #expect(diagnosis.findings == [])
        #expect(diagnosis.lines.last == "all is well")
        #expect(diagnosis.nodes.map(\.answersInMs) == [1, 1, 1])
    }

    @Test func nodesThatDoNotReportOnThemselvesAreNoted() {
        var withheld = facts()
        for id in Int32(1)...3 { withheld.nodes[id] = answer(id) { $0.node = nil } }
        let diagnosis = Diagnosis(withheld)
        #expect(!diagnosis.isWell && diagnosis.findings.isEmpty && diagnosis.note != nil)
        #expect(diagnosis.lines.last == "no problem was found, but the check is incomplete")
    }

    @Test func aBootstrapFailureIsReportedWithARemedy() {
        func only(_ visit: Visit, _ host: String = "h.example.com") -> Finding? {
            let findings = Diagnosis(
                DoctorFacts(now: now, bootstrapServers: [.init(address: BrokerAddress(host: host, port: 9092), visit: visit)])
            ).findings
            #expect(findings.count == 1)
            return findings.first
        }
        var certificate = CertificateDetails.named("n1", by: "ca")
        certificate.notAfter = WallTime(milliseconds: now.milliseconds + 1)
        #expect(only(.failed(.unknownHost("kafka")), "kafka")?.kind == .unknownHost)
        #expect(only(.failed(.unknownHost("kafka")))?.advice.contains("container") == true)
        #expect(only(.failed(.refused))?.kind == .refused)
        #expect(only(.failed(.silent(milliseconds: 5000)))?.kind == .silent)
        #expect(only(.failed(.noRoute))?.kind == .noRoute)
        #expect(only(.speaksTLS)?.advice.contains("SSL://h.example.com:9092") == true)
        #expect(only(.speaksPlaintext)?.kind == .otherProtocol)
        #expect(only(.mute("it is silent"))?.kind == .noKafka)
        #expect(only(.failed(.tls(.notTrusted(certificate))))?.what.hasSuffix("issued by a CA that is not trusted here: CN=ca") == true)
        #expect(only(.failed(.tls(.otherName(dialled: "h", certificate))))?.what.hasSuffix("is not for h, but for n1.example.com") == true)
        #expect(only(.failed(.tls(.otherName(dialled: "h", certificate))))?.advice.hasSuffix("scripts/certs DIR node NAME h") == true)
        var ofCompose = certificate
        ofCompose.hosts = ["node-1", "martlet-1", "localhost"]
        #expect(only(.failed(.tls(.otherName(dialled: "h", ofCompose))))?.advice.contains("MARTLET_HOST=h in docker/.env") == true)
        #expect(only(.failed(.tls(.certificateWanted)))?.kind == .certificateWanted)
        certificate.notAfter = WallTime(milliseconds: now.milliseconds - 1)
        #expect(only(.failed(.tls(.notTrusted(certificate))))?.what.hasSuffix("expired on 2027-01-15") == true)
        certificate.notBefore = WallTime(milliseconds: now.milliseconds + 1)
        certificate.notAfter = WallTime(milliseconds: now.milliseconds + 2)
        #expect(only(.failed(.tls(.notTrusted(certificate))))?.kind == .clockOff)
    }

    @Test func aNodeThatNobodyHearsIsDown() throws {
        let findings = Diagnosis(without(3, .failed(.refused))).findings
        #expect(findings.map(\.kind) == [.nodeDown])
        #expect(findings.first?.node == 3)
    }

    @Test func aNodeThatOthersHearAndClientsDoNotReachAdvertisesTheWrongAddress() {
        for failure in [ConnectFailure.refused, .unknownHost("n3"), .silent(milliseconds: nil)] {
            #expect(kinds(facts { $0.nodes[3] = .failed(failure) }) == [.advertisedWrongly])
        }
    }

    @Test func bothCausesAreNamedWhenNoNodeReportsItsPeers() {
        func quiet(_ id: Int32) -> Visit {
            answer(id) {
                $0.node = nil
                $0.hears = nil
                $0.clockAhead = nil
            }
        }
        let findings = Diagnosis(
            facts { facts in
                facts.bootstrapServers[0].visit = quiet(1)
                facts.nodes = [1: quiet(1), 2: quiet(2), 3: .failed(.refused)]
            }
        ).findings
        #expect(findings.map(\.kind) == [.refused])
        #expect(findings.first?.advice.contains("advertises") == true && findings.first?.advice.contains("start it") == true)
    }

    @Test func anAddressThatLeadsToSomebodyElseIsNamed() {
        let findings = Diagnosis(facts { $0.nodes[2] = answer(3) }).findings
        #expect(findings.map(\.kind) == [.advertisedWrongly])
        #expect(findings.first?.what.hasSuffix("but that address leads to node 3") == true)
        #expect(
            Diagnosis(facts { $0.nodes[2] = answer(2) { $0.clusterID = "d" } }).findings.first?.what.contains("another cluster, d") == true)
        let other = Visit.answered(Visit.Answer(account: NodeAccount(), isOther: true))
        #expect(kinds(facts { $0.nodes[2] = other }) == [.advertisedWrongly])
    }

    @Test func nodesBehindOneAddressOnAnOrdinaryListenerAreFoundWhicheverNodesRespond() {
        let balancer = BrokerAddress(host: "balancer.example.com", port: 9092)
        for picks in Int32(0)..<27 {
            let shared = facts { facts in
                for index in 0..<3 { facts.view?.brokers[index].address = balancer }
                facts.nodes = [1: answer(picks % 3 + 1), 2: answer(picks / 3 % 3 + 1), 3: answer(picks / 9 + 1)]
            }
            let findings = Diagnosis(shared).findings
            #expect(findings.map(\.kind) == [.sharedAddress])
            #expect(findings.first?.advice.contains("single.address.listeners") == true)
            // `martlet cluster status` uses the same survey.
            #expect(shared.view.map { ClusterReport(shared.survey(of: $0)).problems.isEmpty } == false)
        }
    }

    /// Three nodes behind a single-address listener, at whose address these visits arrived.
    private func single(_ visits: [Visit]) -> DoctorFacts {
        facts { facts in
            facts.view?.brokers.removeLast(2)
            facts.view?.brokers[0].id = NodeID.singleAddress.rawValue
            facts.view?.controller = NodeID.singleAddress.rawValue
            facts.bootstrapServers[0].visit = visits[0]
            facts.nodes = [:]
            facts.singleAddressVisits = visits
        }
    }

    @Test func aSingleAddressListenerIsJudgedByTheNodesThatRespondBehindIt() {
        func member(_ id: Int32, hears: [Int32]? = nil) -> Visit {
            answer(id) { account in
                account.nodeStates = [1: "active", 2: "active", 3: "active"]
                account.hears = hears ?? account.hears
            }
        }
        let all = Diagnosis(single([member(2), member(3), member(1)]))
        #expect(all.isWell && all.note == nil && all.nodes.map(\.id) == [1, 2, 3] && all.nodes.allSatisfy { $0.answersInMs != nil })
        let one = Diagnosis(single([member(2), member(2)]))
        #expect(one.findings.isEmpty && one.note?.contains("node 1, 3 were not checked") == true)
        #expect(one.lines.count { $0.contains("not asked") } == 2)
        #expect(kinds(single([member(1, hears: [2]), member(2, hears: [1])])) == [.nodeDown])
        #expect(kinds(single([member(1, hears: [2]), member(2), member(3)])) == [.nodesApart])
        #expect(kinds(single([member(1), .failed(.refused)])) == [.refused])
        #expect(kinds(single([member(1), answer(2) { $0.clusterID = "d" }])) == [.otherCluster])
    }

    @Test func anAddressOfTheNodesOwnMachineIsNoneForOthers() {
        let local = BrokerAddress(host: "localhost", port: 9092)
        #expect(kinds(facts { $0.view?.brokers[1].address = local }) == [.advertisedLocally])
        #expect(
            kinds(
                facts {
                    $0.view?.brokers[1].address = local
                    $0.bootstrapServers.append(.init(address: local, visit: answer(2)))
                }) == [], "who dials it himself is on that machine")
    }

    @Test func nodesThatDoNotHearEachOtherAreNamed() {
        let findings = Diagnosis(facts { $0.nodes[2] = answer(2) { $0.hears = [1] } }).findings
        #expect(findings.map(\.what) == ["node 2 has no contact with node 3, though clients reach both"])
    }

    @Test func theClockThatDiffersFromMostIsTheWrongOne() {
        func clocks(_ ahead: Duration...) -> [String] {
            Diagnosis(
                facts { facts in
                    for (index, ahead) in ahead.enumerated() {
                        facts.nodes[Int32(index + 1)] = answer(Int32(index + 1)) { $0.clockAhead = ahead }
                    }
                }
            ).findings.map(\.what)
        }
        #expect(clocks(.milliseconds(900), .milliseconds(-900), .zero) == [])
        #expect(clocks(.zero, .seconds(-5), .zero) == ["the clock of node 2 is 5.0 s behind those of the others"])
        #expect(clocks(.seconds(90), .seconds(90), .seconds(90)) == ["the clock of this machine is 90.0 s behind that of the nodes"])
    }

    @Test func aCertificateIsReportedAMonthBeforeItExpires() {
        func days(_ days: Int64) -> [Finding.Kind] {
            let certificate = NodeAccount.Certificate(file: "/n.pem", end: WallTime(milliseconds: now.milliseconds + days * 86_400_000))
            return kinds(facts { $0.nodes[1] = answer(1) { $0.certificates = [certificate] } })
        }
        #expect(days(30) == [])
        #expect(days(29) == [.certificateEnds])
        #expect(days(-1) == [.certificateEnds])
    }

    @Test func theClustersProblemsAreReported() {
        #expect(kinds(facts { $0.view?.controller = nil }) == [.noController])
        #expect(kinds(facts { $0.coordinatorFailure = "none" }) == [.noCoordinator])
        func partition(_ leader: Int32, _ inSync: [Int32], _ replicas: [Int32] = [1, 2, 3]) -> [Finding.Kind] {
            kinds(
                facts { facts in
                    facts.view?.topics = [
                        .init(
                            name: "t", id: .zero, error: .none, isInternal: false,
                            partitions: [
                                .init(
                                    index: 0, error: .none, leader: leader, leaderEpoch: 0, replicas: replicas, inSync: inSync, offline: [])
                            ])
                    ]
                })
        }
        #expect(partition(1, [1, 2, 3]) == [])
        #expect(partition(-1, [1]) == [.noLeader])
        #expect(partition(1, [1, 2]) == [.underReplicated])
        #expect(partition(1, [1, 2, 4], [1, 2, 4]) == [.nodeUnknown])
    }

    @Test func aProblemOfAnUnknownKindIsPassedOn() throws {
        let problem = NodeAccount.Problem(kind: "fan_too_loud", text: "its fan is loud", remedy: "oil it")
        let finding = try #require(Diagnosis(facts { $0.nodes[2] = answer(2) { $0.problems = [problem] } }).findings.first)
        #expect((finding.kind.name, finding.node, finding.what, finding.advice) == ("fanTooLoud", 2, "node 2: its fan is loud", "oil it"))
    }

    @Test func aPartitionWithoutAMajorityIsAFinding() {
        let partition = ClusterView.Partition(
            index: 0, error: .none, leader: 1, leaderEpoch: 0, replicas: [1, 2, 3], inSync: [1], offline: [])
        let topic = ClusterView.Topic(name: "t", id: .zero, error: .none, isInternal: false, partitions: [partition])
        #expect(kinds(facts { $0.view?.topics = [topic] }).map(\.name) == ["noMajority"])
    }

    @Test func aRejectedPasswordIsNotBlamedOnTheNode() {
        for visit in [Visit.loginRejected("wrong password"), .loginRequired(["PLAIN"])] {
            #expect(kinds(facts { $0.nodes[2] = visit }) == [.authenticationFailed])
        }
    }

    @Test func aTransactionThatStaysOpenIsNamedWithWhatEndsIt() {
        func findings(openFor minutes: Int64) -> [Finding] {
            let summary = TransactionSummary(id: "payments", producerID: 7, state: "Ongoing", coordinator: 1)
            let transaction = TransactionDescription(
                summary: summary, producerEpoch: 0, timeoutMs: 900_000, startedAtMs: now.milliseconds - minutes * 60_000,
                partitions: (Int32(0)..<4).map { TopicPartition("t", $0) })
            return Diagnosis(facts { $0.openTransactions = [transaction] }).findings
        }
        #expect(findings(openFor: 5) == [])
        #expect(findings(openFor: 6).count == 1)
        let late = findings(openFor: 15)
        #expect(late.map(\.kind) == [.longTransaction])
        #expect(late.first?.what.contains("transaction payments of producer 7 has been open for 15 min") == true)
        #expect(late.first?.what.hasSuffix("in t-0, t-1, t-2 and others") == true)
        #expect(late.first?.advice.contains("martlet transactions abort payments") == true)
    }

    @Test func aTransactionalIDCannotForgeLinesOrCommands() {
        let summary = TransactionSummary(id: "a'; b\nall is well", producerID: 7, state: "Ongoing", coordinator: 1)
        let transaction = TransactionDescription(
            summary: summary, producerEpoch: 0, timeoutMs: 900_000, startedAtMs: now.milliseconds - 600_000,
            partitions: [TopicPartition("t", 0)])
        let lines = Diagnosis(facts { $0.openTransactions = [transaction] }).lines
        #expect(!lines.joined().contains("\n"))
        #expect(lines.last?.hasSuffix(#"abort $'a\x27; b\x0aall is well' aborts it"#) == true)
    }
}

extension CertificateDetails {
    fileprivate static func named(_ name: String, by issuer: String) -> CertificateDetails {
        var details = CertificateDetails()
        details.subject = "CN=\(name)"
        details.issuer = "CN=\(issuer)"
        details.hosts = ["\(name).example.com"]
        return details
    }
}
