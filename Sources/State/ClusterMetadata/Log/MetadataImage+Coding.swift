import Authentication
package import Coordination
import Environment
import KafkaProtocol
package import NIOCore
import Quotas

extension MetadataImage {
    /// Version 2 added the coordinator shards; 3 the nodes' data directories and reassignments; 4 feature levels; 5 the transaction
    /// coordinator's shards; 6 users and the former replicas of shards; 7 ACLs; 8 quotas and delegation tokens; 9 the nodes' security
    /// settings; 10 mirrors; 11 unclean elections; 12 manual placements and balancing; 13 the replicas before healing; 14 lone
    /// voters and growing topics.
    private static let versions = FormatVersions(
        since: .first, .first, .first, .first, FeatureLevel.transactions, FeatureLevel.users, FeatureLevel.rules, FeatureLevel.quotas,
        FeatureLevel.nodeSecurity, FeatureLevel.mirrors, FeatureLevel.recoveryNotices, FeatureLevel.balancing, FeatureLevel.replicaHomes,
        FeatureLevel.loneVoters)

    /// The image as a checkpoint stores it, in the format version of its feature level. Collections are sorted, so equal images give equal
    /// bytes.
    package var encoded: ByteBuffer {
        var writer = EntryWriter()
        let format = Self.versions.written(at: featureLevel)
        writer.int(Int16(format))
        writer.uuid(clusterID)
        writer.list(nodesInOrder) { $0.node($1) }
        writer.list(topicNamesInOrder) { writer, name in
            if let topic = topics[name] { writer.topic(topic) }
        }
        writer.list(brokerConfigs.sorted { $0.key < $1.key }) {
            $0.int($1.key.rawValue)
            $0.settings($1.value)
        }
        writer.list(groupConfigs.inOrder) {
            $0.text($1.name)
            $0.settings($1.value)
        }
        writer.int(nextGroup.rawValue)
        writer.int(nextProducerID)
        writer.int(version)
        writer.flag(shards != nil)
        if let shards { writer.placement(shards) }
        writer.list(directories.sorted { $0.key < $1.key }) {
            $0.int($1.key.rawValue)
            $0.list($1.value) {
                $0.int($1.directory)
                $0.int($1.since.rawValue)
            }
        }
        writer.list(firstReplicas.sorted { $0.key < $1.key }) {
            $0.int($1.key.rawValue)
            $0.nodes($1.value)
        }
        writer.list(moves.sorted { $0.key < $1.key }) {
            $0.int($1.key.rawValue)
            $0.nodes($1.value)
        }
        writer.int(featureLevel.rawValue)
        if format >= 5 {
            writer.flag(transactionShards != nil)
            if let transactionShards { writer.foundedPlacement(transactionShards) }
        }
        if format >= 6 {
            writer.list(coordinatorsLeft.sorted { $0.key < $1.key }) {
                $0.int($1.key.rawValue)
                $0.nodes($1.value.sorted())
            }
            writer.list(users.inOrder) {
                $0.text($1.name)
                $0.list($1.value.sorted { $0.key.rawValue < $1.key.rawValue }) {
                    $0.int($1.key.rawValue)
                    $0.credential($1.value)
                }
            }
        }
        if format >= 7 { writer.list(acls.inOrder) { $0.rule($1) } }
        if format >= 8 {
            writer.quotaTable(quotas)
            writer.list(tokens.inOrder) { $0.token($1.value) }
        }
        if format >= 9 { writer.clusterSecurity(security) }
        if format >= 10 { writer.mirrors(mirrors) }
        if format >= 11 { writer.flag(hasHadUncleanElection) }
        if format >= 12 { writer.placementState(placement, withHomes: format >= 13) }
        if format >= 14 {
            writer.loneVoters(loneVoters)
            writer.groups(placement.growing.sorted())
        }
        return writer.buffer
    }

    package init(decoding bytes: ByteBuffer) throws(EntryCodingError) {
        var reader = EntryReader(bytes)
        let format: Int16 = try reader.int()
        guard Self.versions.level(of: Int(format)) != nil else {
            throw EntryCodingError(description: "metadata checkpoint of format \(format): written by a newer Martlet; upgrade this node")
        }
        self.init()
        replay(.formCluster(id: try reader.uuid()))
        for node in try reader.list({ (reader: inout EntryReader) throws(EntryCodingError) in try reader.node(hasFeatures: format >= 4) }) {
            replay(.registerNode(node))
        }
        for topic in try reader.list({ (reader: inout EntryReader) throws(EntryCodingError) in try reader.topic() }) {
            replay(.createTopic(topic))
        }
        let configs = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            (NodeID(try reader.int()), try reader.settings())
        }
        for (node, settings) in configs { brokerConfigs[node] = settings }
        let groups = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            (try reader.text(), try reader.settings())
        }
        for (group, settings) in groups { setConfigs(settings, ofGroup: group) }
        nextGroup = RaftGroupID(try reader.int())
        nextProducerID = try reader.int()
        version = try reader.int()
        if format >= 2, try reader.flag() { shards = try reader.placement() }
        guard format >= 3 else { return }
        let records = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            (
                NodeID(try reader.int()),
                try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
                    DirectoryRecord(directory: try reader.int(), since: RaftGroupID(try reader.int()))
                }
            )
        }
        directories = [:]
        for (node, list) in records { directories[node] = list }
        for (group, replicas) in try reader.replicas() { firstReplicas[group] = replicas }
        for (group, replicas) in try reader.replicas() { moves[group] = replicas }
        if format >= 4 { featureLevel = FeatureLevel(try reader.int()) }
        if format >= 5, try reader.flag() { transactionShards = try reader.foundedPlacement(first: .firstOfTransactions) }
        guard format >= 6 else { return }
        for (group, nodes) in try reader.replicas() { coordinatorsLeft[group] = Set(nodes) }
        let users = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            (
                try reader.text(),
                try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in (try reader.mechanism(), try reader.credential())
                }
            )
        }
        for (user, credentials) in users {
            for (mechanism, credential) in credentials { self.users[user, default: [:]][mechanism] = credential }
        }
        guard format >= 7 else { return }
        for rule in try reader.rules() { acls.insert(rule) }
        aclsVersion = version
        guard format >= 8 else { return }
        let quotas = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            let entity = try reader.quotaEntity()
            let values = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
                (try reader.quota(), Double(bitPattern: try reader.int()))
            }
            return (entity, Dictionary(values) { _, last in last })
        }
        for (entity, values) in quotas { self.quotas[entity] = values }
        quotasVersion = version
        for token in try reader.list({ (reader: inout EntryReader) throws(EntryCodingError) in try reader.token() }) {
            tokens[token.id] = token
        }
        if format >= 9 { security = try reader.clusterSecurity() }
        if format >= 10 { mirrors = try reader.mirrors() }
        if format >= 11 { hasHadUncleanElection = try reader.flag() }
        if format >= 12 { try reader.placementState(into: &placement, withHomes: format >= 13) }
        guard format >= 14 else { return }
        loneVoters = try reader.loneVoters()
        placement.replay(.markGrowing(try reader.groups()))
    }
}

extension EntryWriter {
    fileprivate mutating func quotaTable(_ quotas: QuotaTable) {
        list(quotas.matching()) { writer, item in
            writer.quotaEntity(item.entity)
            writer.list(item.quotas.sorted { $0.key.rawValue < $1.key.rawValue }) {
                $0.text($1.key.rawValue)
                $0.int($1.value.bitPattern)
            }
        }
    }
}
