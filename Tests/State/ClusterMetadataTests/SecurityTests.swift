import Authentication
import ClusterMetadata
import Environment
import KafkaProtocol
import Replication
import Testing

/// What a cluster demands of its nodes, given the security settings that they register.
struct SecurityTests {
    private struct Cluster {
        var image = MetadataImage()

        init(_ settings: [NodeSecurity]) throws {
            image.replay(.raiseFeatureLevel(FeatureLevel.nodeSecurity))
            for id in 1...settings.count { join(Int32(id)) }
            for (index, settings) in settings.enumerated() { try restart(Int32(index + 1), settings) }
        }

        mutating func join(_ id: Int32) { image.replay(.registerNode(NodeRecord(id: NodeID(id), directory: 1, rack: nil, endpoints: []))) }

        /// Goes through the log's and the checkpoint's formats.
        mutating func restart(_ id: Int32, _ settings: NodeSecurity) throws {
            let command = try #require(image.registration(of: settings, on: NodeID(id)))
            image.replay(try MetadataCommand(decoding: command.encoded(at: image.featureLevel)))
            let restored = try MetadataImage(decoding: image.encoded)
            #expect(restored.security == image.security && restored.security.nodes[NodeID(id)] == settings)
            image = restored
        }

        mutating func allowDowngrade() {
            let change = ConfigUpdate(name: ClusterSecurity.downgradeSetting, value: "true")
            image.replay(.setBrokerConfigs(node: MetadataImage.clusterDefaults, [change]))
        }

        var excluded: [Int32] { image.nodesInOrder.filter { image.shortfall(ofNode: $0.id) != nil }.map(\.id.rawValue) }
        var leaders: [Int32] { image.leaderCandidates(among: image.nodesInOrder.map(\.id)).map(\.rawValue) }
    }

    private static let clients = NodeSecurity.Listener("CLIENTS", [.tls, .sasl])
    private let open = NodeSecurity(listeners: [clients], exemptions: nil)
    private let closed = NodeSecurity(listeners: [clients], exemptions: AclExemptions(superUsers: [Name("User:admin")]))

    private func listening(_ listeners: NodeSecurity.Listener...) -> NodeSecurity { NodeSecurity(listeners: listeners, exemptions: nil) }

    @Test func aNewOrUpgradedClusterFollowsItsMajority() throws {
        #expect(try Cluster([open, closed, closed]).excluded == [1])
        for settings in [[closed, open, open], [closed, open]] {
            let cluster = try Cluster(settings)
            #expect(!cluster.image.security.enforcesAcls && cluster.excluded.isEmpty)
        }
    }

    @Test func enforcementBeginsWithTheLastNodeOfARollingRestart() throws {
        var cluster = try Cluster([open, open, open])
        for id: Int32 in 1...3 {
            #expect(!cluster.image.security.enforcesAcls)
            try cluster.restart(id, closed)
            #expect(cluster.leaders == [1, 2, 3])
        }
        cluster.join(4)
        try cluster.restart(4, open)
        #expect(cluster.excluded == [4] && cluster.leaders == [1, 2, 3])
    }

    @Test func enforcementEndsOnlyOnRequestAndTheRequestExpires() throws {
        var cluster = try Cluster([closed, closed, closed])
        for id: Int32 in 1...3 { try cluster.restart(id, open) }
        #expect(cluster.excluded == [1, 2, 3])
        try cluster.restart(1, closed)
        cluster.allowDowngrade()
        #expect(cluster.excluded.isEmpty)
        try cluster.restart(1, open)
        #expect(!cluster.image.security.enforcesAcls && !cluster.image.allowsSecurityDowngrade && cluster.excluded.isEmpty)
    }

    @Test func aSingleNodeDecidesAlone() throws {
        var cluster = try Cluster([closed])
        #expect(cluster.image.shortfall(of: open) == .aclsNotEnforced)
        try cluster.restart(1, listening(.init("CLIENTS", [])))
        #expect(!cluster.image.security.enforcesAcls && cluster.leaders == [1])
    }

    @Test func anExemptionNeedsAllNodesAndOneNodeCannotRevokeIt() throws {
        var cluster = try Cluster([closed, closed, closed])
        let wide = AclExemptions(superUsers: [Name("User:admin"), Name("User:bob")], allowsEveryone: true)
        let wider = NodeSecurity(listeners: [Self.clients], exemptions: wide)
        for id: Int32 in 1...3 {
            #expect(cluster.image.exemptions(for: wider) == closed.exemptions)
            try cluster.restart(id, wider)
        }
        try cluster.restart(1, NodeSecurity(listeners: [Self.clients], exemptions: AclExemptions()))
        #expect(cluster.image.exemptions(for: wider) == wide)
    }

    @Test func anonymousIsOneNodesSuperUserOnlyOnALoopbackListener() throws {
        let image = try Cluster([closed, closed, closed]).image
        for isLoopback in [true, false] {
            let settings = NodeSecurity(
                listeners: [Self.clients, .init("LOCAL", [], isLoopback: isLoopback)],
                exemptions: AclExemptions(superUsers: [NodeSecurity.anonymous]))
            #expect(image.exemptions(for: settings)?.superUsers.isEmpty == !isLoopback)
        }
    }

    @Test func aListenerIsAddedAndRemovedByRollingRestarts() throws {
        var cluster = try Cluster([open, open, open])
        let both = listening(Self.clients, .init("MORE", [.sasl]))
        for id: Int32 in 1...3 {
            try cluster.restart(id, both)
            #expect(cluster.leaders == (id == 2 ? [1, 2] : [1, 2, 3]), "a node that lacks the majority's listener does not lead")
        }
        try cluster.restart(1, open)
        #expect(cluster.leaders == [2, 3] && cluster.image.missingListeners(of: NodeID(1)) == ["MORE"])
        #expect(cluster.image.leader(among: [NodeID(1)]) == NodeID(1), "it leads where no other node can")
        try cluster.restart(2, open)
        #expect(cluster.leaders == [1, 2, 3])
    }

    @Test(arguments: [ListenerProtection.sasl, []])
    func newNodesCannotOutvoteAListener(protection: ListenerProtection) throws {
        var cluster = try Cluster([open])
        for id: Int32 in 2...3 {
            cluster.join(id)
            try cluster.restart(id, listening(.init("OTHER", protection)))
        }
        #expect(cluster.leaders == [1])
    }

    @Test(arguments: [ListenerProtection.tls, .sasl, []])
    func aWeakerListenerOfTheSameNameExcludesItsNode(protection: ListenerProtection) throws {
        var cluster = try Cluster([open, open, open])
        let weak = listening(.init("CLIENTS", protection))
        for id: Int32 in 1...2 { try cluster.restart(id, weak) }
        #expect(cluster.excluded == [1, 2])
        cluster.allowDowngrade()
        try cluster.restart(3, weak)
        #expect(cluster.leaders == [1, 2, 3] && cluster.image.security.listeners == ["CLIENTS": protection])
    }

    @Test func theFirstUserIsCreatedOnlyInAClusterWithoutUsers() throws {
        let credential = ScramCredential(.sha256, saltedPassword: [1], salt: [2], iterations: 4096)
        var image = try Cluster([closed]).image
        for command in FirstUser(name: "admin", credentials: [.sha256: credential]).creation(in: image) { image.replay(command) }
        #expect(image.users["admin"] == [.sha256: credential])
        #expect(FirstUser(name: "other", credentials: [.sha256: credential]).creation(in: image).isEmpty)
        image.replay(.setCredential(user: "admin", .sha256, nil))
        let restarted = try MetadataImage(decoding: image.encoded)
        #expect(restarted.users.isEmpty && FirstUser(name: "admin", credentials: [.sha256: credential]).creation(in: restarted).isEmpty)
    }

    @Test func aDowngradeCompletesAlthoughListenersDiffer() throws {
        var cluster = try Cluster([closed, closed, closed])
        cluster.allowDowngrade()
        try cluster.restart(1, listening(Self.clients, .init("MORE", .sasl)))
        for id: Int32 in 2...3 { try cluster.restart(id, open) }
        #expect(!cluster.image.security.enforcesAcls && !cluster.image.allowsSecurityDowngrade && cluster.excluded.isEmpty)
    }

    @Test func aDowngradeCompletesWhenTheLastEnforcingNodeIsRemoved() throws {
        var cluster = try Cluster([closed, closed, closed])
        cluster.allowDowngrade()
        for id: Int32 in 1...2 { try cluster.restart(id, open) }
        cluster.image.replay(.unregisterNode(NodeID(3)))
        #expect(!cluster.image.security.enforcesAcls && !cluster.image.allowsSecurityDowngrade && cluster.excluded.isEmpty)
    }

    @Test func theDowngradeSettingStaysWhileNoNodeWouldServeWithoutIt() throws {
        var cluster = try Cluster([closed, closed])
        cluster.allowDowngrade()
        try cluster.restart(1, open)
        func alter(_ operations: [ConfigOperation], replacesAll: Bool) -> MetadataDecision<[OperationError?]> {
            let alteration = ConfigAlteration(resource: .clusterDefaults, operations: operations, replacesAll: replacesAll)
            return cluster.image.alterConfigs([alteration], node: NodeID(1), staticConfigs: [:], limits: Limits().metadata)
        }
        let deletion = [ConfigOperation(name: ClusterSecurity.downgradeSetting, verb: .delete, value: nil)]
        #expect(alter([], replacesAll: true).commands.isEmpty)
        #expect(alter(deletion, replacesAll: false).commands.count == 1)
        try cluster.restart(2, NodeSecurity(listeners: [Self.clients, .init("OPEN", [])], exemptions: closed.exemptions))
        #expect(alter(deletion, replacesAll: false).commands.isEmpty)
    }

    @Test func aListenerWithoutAuthenticationNeedsADowngrade() throws {
        var cluster = try Cluster([open, open, open])
        try cluster.restart(1, listening(Self.clients, .init("LOCAL", [], isLoopback: true, isShared: false)))
        #expect(cluster.excluded.isEmpty)
        let exposed = listening(Self.clients, .init("OPEN", []))
        try cluster.restart(1, exposed)
        #expect(cluster.image.shortfall(ofNode: NodeID(1)) == .unauthenticatedListener(name: "OPEN"))
        cluster.allowDowngrade()
        for id: Int32 in 2...3 { try cluster.restart(id, exposed) }
        #expect(!cluster.image.allowsSecurityDowngrade && cluster.leaders == [1, 2, 3])
        #expect(try Cluster([exposed, open, open]).leaders == [1, 2, 3], "an upgraded cluster keeps one node's open listener")
    }

    @Test func protectingAListenerByARollingRestartExcludesNoNode() throws {
        let plain = listening(.init("CLIENTS", []))
        var cluster = try Cluster([plain, plain, plain])
        for id: Int32 in 1...3 {
            try cluster.restart(id, open)
            #expect(cluster.excluded.isEmpty)
        }
        #expect(cluster.image.security.listeners == ["CLIENTS": Self.clients.protection])
    }

    @Test func nodesReportTheSuperUsersInForce() throws {
        let wider = NodeSecurity(listeners: [Self.clients], exemptions: AclExemptions(superUsers: [Name("User:admin"), Name("User:bob")]))
        let facts = try Cluster([wider, closed, closed]).image.facts
        #expect(facts.first { $0.definition.name == "cluster.super.users" }?.value == "User:admin")
    }
}
