import Authentication
package import Coordination
package import Environment
package import NIOCore

extension MetadataCommand {
    private static let versions = FormatVersions(since: .first)
    /// The versions of `registerNode`. Version 2 added the feature levels.
    private static let nodeVersions = FormatVersions(since: .first, .first)

    private enum Kind: UInt8 {
        case formCluster = 1
        case registerNode, createTopic, deleteTopic, addPartitions, setTopicConfigs, setBrokerConfigs, allocateProducerIDs, setGroupConfigs
        case placeShards
        case unregisterNode, moveReplicas, endMoves, raiseFeatureLevel, placeTransactionShards, setCredential, addRules, removeRules
        case setQuotas, setToken, registerSecurity, mirror, noteUncleanElection, placement, grantLoneVoters
    }

    /// Encodes the kind, the version and then the fields.
    /// - Parameter level: the cluster's feature level, which selects the version.
    package func encoded(at level: FeatureLevel) -> ByteBuffer {
        var writer = EntryWriter()
        func begin(_ kind: Kind, _ versions: FormatVersions = Self.versions) {
            writer.int(kind.rawValue)
            writer.int(UInt8(versions.written(at: level)))
        }
        switch self {
        case .noteUncleanElection: begin(.noteUncleanElection)
        case .formCluster(let id):
            begin(.formCluster)
            writer.uuid(id)
        case .registerNode(let node):
            begin(.registerNode, Self.nodeVersions)
            writer.node(node)
        case .registerSecurity(let node, let security):
            begin(.registerSecurity)
            writer.int(node.rawValue)
            writer.nodeSecurity(security)
        case .raiseFeatureLevel(let level):
            begin(.raiseFeatureLevel)
            writer.int(level.rawValue)
        case .unregisterNode(let id):
            begin(.unregisterNode)
            writer.int(id.rawValue)
        case .moveReplicas(let topic, let moves):
            begin(.moveReplicas)
            writer.uuid(topic)
            writer.list(moves) {
                $0.int($1.partition)
                $0.nodes($1.replicas)
            }
        case .endMoves(let groups):
            begin(.endMoves)
            writer.list(groups) { $0.int($1.rawValue) }
        case .placeShards(let placement):
            begin(.placeShards)
            writer.placement(placement)
        case .placeTransactionShards(let placement):
            begin(.placeTransactionShards)
            writer.foundedPlacement(placement)
        case .createTopic(let topic):
            begin(.createTopic)
            writer.topic(topic)
        case .deleteTopic(let id):
            begin(.deleteTopic)
            writer.uuid(id)
        case .addPartitions(let topic, let partitions):
            begin(.addPartitions)
            writer.uuid(topic)
            writer.list(partitions) { $0.partition($1) }
        case .setTopicConfigs(let topic, let changes):
            begin(.setTopicConfigs)
            writer.uuid(topic)
            writer.list(changes) { $0.change($1) }
        case .setBrokerConfigs(let node, let changes):
            begin(.setBrokerConfigs)
            writer.int(node.rawValue)
            writer.list(changes) { $0.change($1) }
        case .setGroupConfigs(let group, let changes):
            begin(.setGroupConfigs)
            writer.text(group)
            writer.list(changes) { $0.change($1) }
        case .setCredential(let user, let mechanism, let credential):
            begin(.setCredential)
            writer.text(user)
            writer.int(mechanism.rawValue)
            writer.flag(credential != nil)
            if let credential { writer.credential(credential) }
        case .addRules(let acls):
            begin(.addRules)
            writer.list(acls) { $0.rule($1) }
        case .removeRules(let acls):
            begin(.removeRules)
            writer.list(acls) { $0.rule($1) }
        case .setQuotas(let entity, let changes):
            begin(.setQuotas)
            writer.quotaEntity(entity)
            writer.list(changes.sorted { $0.key.rawValue < $1.key.rawValue }) { writer, change in
                writer.text(change.key.rawValue)
                writer.flag(change.value != nil)
                if let value = change.value { writer.int(value.bitPattern) }
            }
        case .setToken(let id, let token):
            begin(.setToken)
            writer.text(id)
            writer.flag(token != nil)
            if let token { writer.token(token) }
        case .mirror(let change):
            begin(.mirror)
            writer.mirrorChange(change)
        case .placement(let change):
            begin(.placement)
            writer.placementChange(change)
        case .grantLoneVoters(let grants):
            begin(.grantLoneVoters)
            writer.grants(grants)
        case .allocateProducerIDs(let node, let next):
            begin(.allocateProducerIDs)
            writer.int(node.rawValue)
            writer.int(next)
        }
        return writer.buffer
    }

    /// - Throws: on an unknown kind or version. A newer release wrote the entry, and this node must stop.
    package init(decoding bytes: ByteBuffer) throws(EntryCodingError) {
        var reader = EntryReader(bytes)
        let rawKind: UInt8 = try reader.int()
        let version: UInt8 = try reader.int()
        guard let kind = Kind(rawValue: rawKind),
            (kind == .registerNode ? Self.nodeVersions : Self.versions).level(of: Int(version)) != nil
        else {
            throw EntryCodingError(
                description: "metadata record of kind \(rawKind), version \(version): written by a newer Martlet; upgrade this node")
        }
        switch kind {
        case .noteUncleanElection: self = .noteUncleanElection
        case .formCluster: self = .formCluster(id: try reader.uuid())
        case .registerNode: self = .registerNode(try reader.node(hasFeatures: version >= 2))
        case .registerSecurity: self = .registerSecurity(NodeID(try reader.int()), try reader.nodeSecurity())
        case .raiseFeatureLevel: self = .raiseFeatureLevel(FeatureLevel(try reader.int()))
        case .unregisterNode: self = .unregisterNode(NodeID(try reader.int()))
        case .moveReplicas:
            self = .moveReplicas(
                topic: try reader.uuid(),
                try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
                    ReplicaMove(partition: try reader.int(), replicas: try reader.nodes())
                })
        case .endMoves:
            self = .endMoves(try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in RaftGroupID(try reader.int()) })
        case .placeShards: self = .placeShards(try reader.placement())
        case .placeTransactionShards: self = .placeTransactionShards(try reader.foundedPlacement(first: .firstOfTransactions))
        case .createTopic: self = .createTopic(try reader.topic())
        case .deleteTopic: self = .deleteTopic(id: try reader.uuid())
        case .addPartitions: self = .addPartitions(topic: try reader.uuid(), try reader.partitions())
        case .setTopicConfigs: self = .setTopicConfigs(topic: try reader.uuid(), try reader.changes())
        case .setBrokerConfigs: self = .setBrokerConfigs(node: NodeID(try reader.int()), try reader.changes())
        case .setGroupConfigs: self = .setGroupConfigs(group: try reader.text(), try reader.changes())
        case .setCredential:
            self = .setCredential(user: try reader.text(), try reader.mechanism(), try reader.flag() ? try reader.credential() : nil)
        case .addRules: self = .addRules(try reader.rules())
        case .removeRules: self = .removeRules(try reader.rules())
        case .setQuotas:
            let entity = try reader.quotaEntity()
            let changes = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
                (try reader.quota(), try reader.flag() ? Double(bitPattern: try reader.int()) : nil)
            }
            self = .setQuotas(entity, Dictionary(changes) { _, last in last })
        case .setToken: self = .setToken(id: try reader.text(), try reader.flag() ? try reader.token() : nil)
        case .mirror: self = .mirror(try reader.mirrorChange())
        case .placement: self = .placement(try reader.placementChange())
        case .grantLoneVoters: self = .grantLoneVoters(try reader.grants())
        case .allocateProducerIDs: self = .allocateProducerIDs(node: NodeID(try reader.int()), next: try reader.int())
        }
    }
}
