import Authorization
import Quotas
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import NodeFixtures
import PeerCalls
import Testing

@testable import MirrorLinks

@Suite struct FollowingTests {
    private func alter(_ name: String, to value: String?) -> IncrementalAlterConfigsRequest {
        var request = IncrementalAlterConfigsRequest()
        request.resources = [.with { ($0.resourceType, $0.resourceName) = (2, "orders") }]
        request.resources[0].configs = [.with { ($0.name, $0.value, $0.configOperation) = (name, value, value == nil ? 1 : 0) }]
        return request
    }

    private func delete(_ topic: String) -> DeleteTopicsRequest { .with { ($0.topicNames, $0.timeoutMs) = ([topic], 1000) } }

    private func commit(_ commands: [MetadataCommand], on node: NodeFixture) {
        node.cores[0].gateway.controllerClient.perform({ _ in MetadataDecision(commands, ()) }) {
            if case .failure(let error) = $0 { Issue.record("\(error)") }
        }
        node.settle()
    }

    private func withAuthorizer() throws -> LinkedPair {
        let pair = try LinkedPair {
            $0.authorization = Authorizer.Settings()
            $0.authorization?.sharesUnruled = true
        }
        pair.acceptOpenAccess()
        return pair
    }

    @Test func topicsPartitionsAndSettingsChangeOnlyThroughTheSource() throws {
        let pair = try LinkedPair()
        let (source, mirror) = (pair.source, pair.mirror)
        try pair.link()
        var growth = CreatePartitionsRequest.with { $0.timeoutMs = 1000 }
        growth.topics = [.with { ($0.name, $0.count, $0.assignments) = ("orders", 3, nil) }]
        #expect(try pair.ask(growth, version: 2, on: mirror).results[0].errorCode == .invalidPartitions)
        #expect(try pair.ask(alter("retention.ms", to: "5"), version: 1, on: mirror).responses[0].errorCode == .invalidConfig)
        #expect(try pair.ask(alter("min.insync.replicas", to: "2"), version: 1, on: mirror).responses[0].errorCode == .none)
        _ = try pair.ask(
            MetadataRequest.with { $0.topics = [.with { $0.name = "orders-2" }, .with { $0.name = "u" }] }, version: 9, on: mirror)
        #expect(mirror.image.topicNamesInOrder == ["orders", "t", "u"])

        _ = try (pair.ask(growth, version: 2, on: source), pair.ask(alter("retention.ms", to: "99000"), version: 1, on: source))
        try pair.create("orders-2", on: source, configs: ["cleanup.policy": "compact", "min.insync.replicas": "3"])
        try pair.run(for: .seconds(2))
        #expect(mirror.image.topics["orders"]?.partitions.count == 3)
        #expect(mirror.image.topics["orders"]?.configs == ["retention.ms": "99000", "min.insync.replicas": "2"])
        #expect(mirror.image.topics["orders-2"]?.configs == ["cleanup.policy": "compact"])
        #expect(mirror.image.topics["orders-2"]?.id == source.image.topics["orders-2"]?.id)
        _ = try pair.ask(alter("retention.ms", to: nil), version: 1, on: source)
        try pair.run { mirror.image.topics["orders"]?.configs.count == 1 }
    }

    @Test func aTopicThatIsNotCopiedIsReportedWithItsReason() throws {
        let pair = try LinkedPair()
        func awaitFinding(_ code: String) throws { try pair.run { try pair.status.findings.contains { $0.code == code } } }
        try pair.link()
        for node in [pair.mirror, pair.source] { try pair.create("orders-2", on: node) }
        try awaitFinding("topic-exists")
        try pair.run { pair.mirror.problems == [.mirrorStalled] }
        _ = try pair.ask(delete("orders"), version: 4, on: pair.mirror)
        try awaitFinding("topic-deleted")
        try pair.succeed(.recopy(link: "old", topics: [], isDryRun: false))
        try pair.run { pair.mirror.orders != nil }
        _ = try pair.ask(delete("orders"), version: 4, on: pair.source)
        try awaitFinding("topic-missing")
        try pair.create("orders", on: pair.source)
        try awaitFinding("topic-recreated")
        _ = try pair.ask(delete("orders"), version: 4, on: pair.mirror)
        try pair.run { pair.mirror.orders?.sourceID == pair.source.image.topics["orders"]?.id }
    }

    @Test func theSourcesDefaultsAreCopiedAndUnknownSettingsAreReported() throws {
        let pair = try LinkedPair()
        try pair.link()
        var image = pair.mirror.image
        let settings: [SourceTopic.Setting] = [
            .init(name: "retention.ms", value: "-1", origin: .broker), .init(name: "cleanup.policy", value: "delete", origin: .builtIn),
            .init(name: "message.format.version", value: "0.10.2", origin: .topic),
        ]
        let topic = SourceTopic(name: "old", id: .zero, partitionCount: 2, settings: settings, spareID: KafkaUUID(high: 7, low: 7))
        let decision = TopicPlan(link: "old", node: NodeID(1)).decide([topic], in: image)
        for command in decision.commands {
            image.replay(command)
            #expect(image.mirrors[topic.spareID] != nil, "the topic never exists as an ordinary one")
        }
        #expect(image.topics["old"]?.configs == ["retention.ms": "-1"] && decision.value["old"]?.map(\.code) == ["setting-not-copied"])
    }

    @Test func aLinkDeletesOnlyTheAclsAndQuotasThatItHasCreated() throws {
        let pair = try withAuthorizer()
        let rules = ["User:a", "User:b"].map { AccessRule(.allow, .read, on: ResourcePattern(.group, "x"), to: $0) }
        let (users, quota) = (["a", "b"].map { QuotaEntity(user: .init($0)) }, try #require(Quota(rawValue: "producer_byte_rate")))
        commit([.addRules(rules)] + users.map { .setQuotas($0, [quota: 1000]) }, on: pair.source)
        commit([.addRules([rules[0]]), .setQuotas(users[0], [quota: 5000])], on: pair.mirror)
        try pair.link { ($0.copiesAcls, $0.copiesQuotas) = (true, true) }
        let image = pair.mirror.image
        #expect(image.acls.inOrder == rules && users.map { image.quotas[$0][quota] } == [5000, 1000])
        #expect(try pair.status.findings.map(\.code) == ["quotas-not-copied"])
        let restored = try MetadataImage(decoding: image.encoded).mirrors
        #expect(restored.links == image.mirrors.links && restored.ledger(of: "old") == image.mirrors.ledger(of: "old"))
        commit([.removeRules(rules)] + users.map { .setQuotas($0, [quota: nil]) }, on: pair.source)
        try pair.run(for: .seconds(2))
        #expect(pair.mirror.image.acls.inOrder == [rules[0]] && users.map { pair.mirror.image.quotas[$0][quota] } == [5000, nil])
    }

    @Test func aFenceStopsProducersOnTheSourceAndIsNotCopied() throws {
        let pair = try withAuthorizer()
        try pair.create("orders-2", on: pair.source)
        try pair.link { $0.copiesAcls = true }
        try pair.succeed(.promotion(["orders"]))
        try pair.succeed(.fenceSource(link: "old", topics: [], isDryRun: false))
        try pair.run(for: .seconds(2))
        #expect(try pair.produce(1, on: pair.source) == -1 && pair.produce(1, on: pair.mirror) == 0)
        try pair.succeed(.delete(link: "old", deletesTopics: true, isDryRun: false))
        pair.acceptOpenAccess()
        try pair.link { $0.copiesAcls = true }
        #expect(try pair.produce(1, on: pair.mirror) == 1)
    }

    @Test func aRegisteredSettingForbidsDeletingMirrors() throws {
        let settings = ClusterWideSettings.registration(
            servesRegistry: false, hasArchive: false, staticConfigs: ["delete.topic.enable": "false"])
        let security = NodeSecurity(listeners: [], exemptions: nil, settings: settings)
        let pair = try LinkedPair()
        try pair.link()
        commit(pair.mirror.image.nodes.keys.map { MetadataCommand.registerSecurity($0, security) }, on: pair.mirror)
        #expect(try pair.perform(.delete(link: "old", deletesTopics: true, isDryRun: false)).code == .policyViolation)
        #expect(pair.mirror.image.topics["orders"] != nil)
    }

    @Test func aPromotedTopicKeepsTheAclsThatTheSourceDeletes() throws {
        let pair = try withAuthorizer()
        let rules = ["orders", "orders-2"].map { AccessRule(.allow, .all, on: ResourcePattern(.topic, $0), to: "User:*") }
        try pair.create("orders-2", on: pair.source)
        commit([.addRules(rules)], on: pair.source)
        try pair.link { $0.copiesAcls = true }
        try pair.succeed(.promotion(["orders"]))
        commit([.removeRules(rules)], on: pair.source)
        try pair.run(for: .seconds(2))
        #expect(pair.mirror.image.acls.inOrder == [rules[0]])
    }

    @Test func onlyAnAdministratorChangesLinks() throws {
        let pair = try withAuthorizer()
        let status = MirrorOperation.status(link: "", withPartitions: false)
        commit([.addRules([AccessRule(.allow, .alter, on: .cluster, to: "User:admin")])], on: pair.mirror)
        #expect(try pair.perform(status).code == .clusterAuthorizationFailed)
        commit([.addRules([AccessRule(.allow, .describe, on: .cluster, to: "User:*")])], on: pair.mirror)
        try pair.succeed(status)
        #expect(try pair.perform(.create(link: "old", settings: LinkedPair.settings, isDryRun: true)).code == .clusterAuthorizationFailed)
    }

    @Test func onlyAnAdministratorImportsFromSeaweedMQ() throws {
        let pair = try withAuthorizer()
        var settings = LinkSettings()
        (settings.bootstrap, settings.topics) = ([SourceAddress(host: "seaweedmq://kafka", port: 0)], ["orders"])
        settings.forwardsWrites = false
        let creation = MirrorOperation.create(link: "old", settings: settings, isDryRun: true)
        let everyTopic = AccessRule(.allow, .all, on: ResourcePattern(.topic, "*"), to: "User:*")
        commit([.addRules([AccessRule(.allow, .describe, on: .cluster, to: "User:*"), everyTopic])], on: pair.mirror)
        #expect(try pair.perform(creation).code == .clusterAuthorizationFailed)
        commit([.addRules([AccessRule(.allow, .alter, on: .cluster, to: "User:*")])], on: pair.mirror)
        #expect(try pair.succeed(creation).topics == ["orders"])
    }

    @Test func secretsAreNeitherPrintedNorSentToANewAddress() throws {
        let pair = try LinkedPair()
        try pair.link()
        var (dumped, changes) = ("", LinkUpdate())
        dump(pair.mirror.image.mirrors, to: &dumped)
        #expect(dumped.contains("orders.*") && !"\(dumped) \(pair.mirror.image.mirrors.links)".contains(LinkedPair.secret))
        changes.bootstrap = [SourceAddress(host: "source", port: 9093)]
        #expect(try pair.perform(.update(link: "old", changes: changes)).code == .invalidRequest)
        changes.security = SourceSecurity(["sasl.password": "new"])
        try pair.succeed(.update(link: "old", changes: changes))
        #expect(try pair.join(on: pair.mirror).errorCode == .none)
        changes.bootstrap = [SourceAddress(host: "mirror", port: 9092)]
        #expect(try pair.perform(.update(link: "old", changes: changes)).message.contains("belongs to cluster"))
    }

    @Test func invalidLinksAreRejected() throws {
        let pair = try LinkedPair()
        func create(_ name: String, _ change: (inout LinkSettings) -> Void = { _ in }) throws -> ErrorCode {
            var settings = LinkedPair.settings
            change(&settings)
            return try pair.perform(.create(link: name, settings: settings, isDryRun: false)).code
        }
        #expect(try create("a b") == .invalidRequest && create("old") { $0.topics = ["("] } == .invalidRequest)
        #expect(try create("old") { $0.bootstrap[0].host = "mirror" } == .invalidRequest)
        #expect(try create("old") == .none && create("old") == .none && create("second") == .duplicateResource)
    }

    @Test func clustersWithTheSameClockAllocateDistantProducerIDs() throws {
        let pair = try LinkedPair()
        let ids = try [pair.source, pair.mirror].map {
            try pair.ask(InitProducerIdRequest.with { $0.transactionalId = nil }, version: 1, on: $0).producerId
        }
        #expect(abs(ids[0] - ids[1]) > 1 << 40 && ids.allSatisfy { (1 << 44..<1 << 53).contains($0) })
    }

    @Test func aDryRunFailsWhileTheSourceDeniesRecordsOrOffsets() throws {
        let pair = try withAuthorizer()
        try pair.produce(1, on: pair.source)
        try pair.commit(1, on: pair.source)
        let rules = [
            AccessRule(.allow, .all, on: ResourcePattern(.topic, "orders"), to: "User:*"),
            AccessRule(.deny, .read, on: ResourcePattern(.topic, "orders"), to: "User:*"),
            AccessRule(.deny, .all, on: ResourcePattern(.group, "g"), to: "User:*"),
        ]
        commit([.addRules(rules)], on: pair.source)
        #expect(try pair.perform(.create(link: "old", settings: LinkedPair.settings, isDryRun: false)).code == .policyViolation)
        try pair.run(for: .milliseconds(500))
        #expect(try pair.blockers().sorted() == ["acls-not-copied", "copy-not-started", "group-not-copied", "topic-denied"])
    }

    @Test func aStreamsApplicationWaitsUntilItsChangelogIsCopiedToItsEnd() throws {
        let (pair, changelog) = (try withAuthorizer(), "g-totals-changelog")
        try pair.create(changelog, on: pair.source)
        try pair.link { $0.topics.append(changelog) }
        let resource = ResourcePattern(.topic, changelog)
        let denial = AccessRule(.deny, .read, on: resource, to: "User:*")
        commit([.addRules([AccessRule(.allow, .all, on: resource, to: "User:*"), denial])], on: pair.source)
        try pair.run(for: .seconds(2))
        try pair.commit(0, on: pair.source, epoch: pair.join(on: pair.source).memberEpoch)
        try pair.produce(5, on: pair.source, topic: changelog)
        try pair.leave(on: pair.source)
        #expect(try pair.join(on: pair.mirror).errorCode == .coordinatorLoadInProgress)
        commit([.removeRules([denial])], on: pair.source)
        try pair.run { try pair.join(on: pair.mirror).errorCode == .none }
        #expect(try pair.status.topics.first { $0.name == changelog }?.partitions.first?.endOffset == 5)
    }

    @Test func aNewLinkNamesEachPermissionThatItLacksOnTheSource() throws {
        let pair = try withAuthorizer()
        var settings = LinkedPair.settings
        func findings() throws -> [MirrorFinding] { try pair.perform(.create(link: "old", settings: settings, isDryRun: true)).findings }
        func allow(_ operation: AccessOperation, _ resource: ResourcePattern, to user: String = "User:*") {
            commit([.addRules([AccessRule(.allow, operation, on: resource, to: user)])], on: pair.source)
        }
        let (topics, groups, orders) = (ResourcePattern(.topic, "*"), ResourcePattern(.group, "*"), ResourcePattern(.topic, "orders"))
        for resource in [topics, groups] { allow(.all, resource, to: "User:admin") }
        allow(.describe, orders)
        #expect(try findings().map(\.code) == ["topic-denied", "topic-denied", "topic-denied", "topics-hidden", "groups-hidden"])
        for resource in [topics, groups] { allow(.describe, resource) }
        for operation in [AccessOperation.read, .describeConfigs] { allow(operation, orders) }
        #expect(try findings().map(\.text) == ["the link's user lacks Write on the source's orders"])
        settings.forwardsWrites = false
        #expect(try findings().isEmpty)
    }

    @Test func aCommandThatDoesLessThanAskedSaysSo() throws {
        let pair = try withAuthorizer()
        commit([.addRules([AccessRule(.deny, .all, on: .cluster, to: "User:*")])], on: pair.source)
        var (settings, changes) = (LinkedPair.settings, LinkUpdate())
        (settings.topics, settings.copiesAcls) = (["orders", "typo"], true)
        let created = try pair.perform(.create(link: "old", settings: settings, isDryRun: false))
        #expect(created.code == .policyViolation)
        #expect(created.findings.map(\.code) == ["acls-not-copied", "cluster-denied", "group-settings-hidden", "no-topics"])
        (changes.topics, changes.copiesAcls) = (["orders", "t"], false)
        let updated = try pair.perform(.update(link: "old", changes: changes))
        #expect(updated.code == .policyViolation && updated.findings.first?.code == "topic-exists")
        #expect(try pair.perform(.recopy(link: "old", topics: ["typo"], isDryRun: false)).code == .unknownTopicOrPartition)
        #expect(try pair.succeed(.moveGroups(link: "old", groups: ["typo"])).findings.first?.code == "group-unknown")
    }

    @Test func aLinkTakesNoTopicsNameDuringARestore() throws {
        let pair = try LinkedPair()
        try pair.link()
        var image = pair.mirror.image
        let topic = SourceTopic(name: "orders-2", id: KafkaUUID(high: 7, low: 7), partitionCount: 1, settings: [])
        let plan = TopicPlan(link: "old", node: NodeID(1))
        #expect(!plan.decide([topic], in: image).commands.isEmpty)
        let restore = ConfigUpdate(name: "archive.restore", value: "\(PendingRestore(id: 1, archiveID: "a", isReadOnly: false))")
        image.replay(.setBrokerConfigs(node: MetadataImage.clusterDefaults, [restore]))
        #expect(plan.decide([topic], in: image).commands.isEmpty)
    }
}
