import Authentication
import Authorization
import Coordination
import Environment
import KafkaProtocol
import Quotas

// The encoding of the records that commands and the image share.

extension EntryWriter {
    mutating func node(_ node: NodeRecord) {
        int(node.id.rawValue)
        int(node.directory)
        optionalText(node.rack)
        list(node.endpoints) {
            $0.text($1.listener)
            $0.text($1.host)
            $0.int($1.port)
        }
        int(node.features.lowerBound.rawValue)
        int(node.features.upperBound.rawValue)
    }

    mutating func topic(_ topic: TopicRecord) {
        text(topic.name)
        uuid(topic.id)
        list(topic.partitions) { $0.partition($1) }
        settings(topic.configs)
    }

    mutating func partition(_ partition: PartitionRecord) {
        int(partition.group.rawValue)
        nodes(partition.replicas)
    }

    mutating func nodes(_ nodes: [NodeID]) { list(nodes) { $0.int($1.rawValue) } }

    mutating func placement(_ placement: ShardPlacement) {
        int(placement.count)
        nodes(placement.replicas)
    }

    mutating func foundedPlacement(_ placement: ShardPlacement) {
        self.placement(placement)
        list(placement.founders) {
            $0.int($1.node.rawValue)
            $0.int($1.directory)
        }
    }

    mutating func credential(_ credential: ScramCredential) {
        int(credential.iterations)
        for part in [credential.salt, credential.storedKey, credential.serverKey] { list(part) { $0.int($1) } }
    }

    mutating func rule(_ rule: AccessRule) {
        int(rule.resource.type.rawValue)
        text(rule.resource.name.text)
        flag(rule.resource.isPrefix)
        text(rule.principal.text)
        text(rule.host.text)
        int(rule.operation.rawValue)
        int(rule.permission.rawValue)
    }

    mutating func quotaEntity(_ entity: QuotaEntity) {
        for part in [entity.user, entity.clientID, entity.address] {
            flag(part != nil)
            if let part { optionalText(part.name?.text) }
        }
    }

    mutating func token(_ token: DelegationToken) {
        text(token.id)
        text(token.owner.text)
        text(token.requester.text)
        list(token.renewers) { $0.text($1.text) }
        for time in [token.issued, token.expires, token.expiresAtLatest] { int(time.milliseconds) }
        list(token.fingerprint) { $0.int($1) }
        list(token.credentials.sorted { $0.key.rawValue < $1.key.rawValue }) {
            $0.int($1.key.rawValue)
            $0.credential($1.value)
        }
    }

    mutating func change(_ change: ConfigUpdate) {
        text(change.name)
        optionalText(change.value)
    }
}

extension EntryReader {
    /// - Parameter hasFeatures: false for older versions, which end before the feature levels.
    mutating func node(hasFeatures: Bool) throws(EntryCodingError) -> NodeRecord {
        let id = NodeID(try int())
        let directory: UInt64 = try int()
        let rack = try optionalText()
        let endpoints = try list { (reader: inout EntryReader) throws(EntryCodingError) in
            Endpoint(listener: try reader.text(), host: try reader.text(), port: try reader.int())
        }
        guard hasFeatures else { return NodeRecord(id: id, directory: directory, rack: rack, endpoints: endpoints) }
        let oldest = FeatureLevel(try int())
        let newest = FeatureLevel(try int())
        guard oldest <= newest else {
            throw EntryCodingError(description: "a node has the invalid feature level range \(oldest) to \(newest)")
        }
        return NodeRecord(id: id, directory: directory, rack: rack, endpoints: endpoints, features: oldest...newest)
    }

    mutating func topic() throws(EntryCodingError) -> TopicRecord {
        TopicRecord(name: try text(), id: try uuid(), partitions: try partitions(), configs: try settings())
    }

    mutating func partitions() throws(EntryCodingError) -> [PartitionRecord] {
        try list { (reader: inout EntryReader) throws(EntryCodingError) in
            PartitionRecord(group: RaftGroupID(try reader.int()), replicas: try reader.nodes())
        }
    }

    mutating func nodes() throws(EntryCodingError) -> [NodeID] {
        try list { (reader: inout EntryReader) throws(EntryCodingError) in NodeID(try reader.int()) }
    }

    mutating func replicas() throws(EntryCodingError) -> [(RaftGroupID, [NodeID])] {
        try list { (reader: inout EntryReader) throws(EntryCodingError) in (RaftGroupID(try reader.int()), try reader.nodes()) }
    }

    mutating func placement() throws(EntryCodingError) -> ShardPlacement {
        ShardPlacement(count: try int(), replicas: try nodes())
    }

    mutating func foundedPlacement(first: RaftGroupID) throws(EntryCodingError) -> ShardPlacement {
        var placement = try placement()
        placement.first = first
        placement.founders = try list { (reader: inout EntryReader) throws(EntryCodingError) in
            VoterID(node: NodeID(try reader.int()), directory: try reader.int())
        }
        return placement
    }

    mutating func mechanism() throws(EntryCodingError) -> ScramMechanism {
        let number: UInt8 = try int()
        guard let mechanism = ScramMechanism(rawValue: number) else {
            throw EntryCodingError(description: "a credential for mechanism \(number): written by a newer Martlet; upgrade this node")
        }
        return mechanism
    }

    mutating func credential() throws(EntryCodingError) -> ScramCredential {
        let iterations: Int32 = try int()
        func part(_ reader: inout EntryReader) throws(EntryCodingError) -> [UInt8] {
            try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in try reader.int() }
        }
        return ScramCredential(
            salt: try part(&self), iterations: iterations, storedKey: try part(&self), serverKey: try part(&self))
    }

    mutating func rules() throws(EntryCodingError) -> [AccessRule] {
        try list { (reader: inout EntryReader) throws(EntryCodingError) in
            let resource = ResourcePattern(try reader.known(), try reader.text(), isPrefix: try reader.flag())
            let principal = try reader.text()
            let host = try reader.text()
            let operation: AccessOperation = try reader.known()
            return AccessRule(try reader.known(), operation, on: resource, to: principal, from: host)
        }
    }

    mutating func quotaEntity() throws(EntryCodingError) -> QuotaEntity {
        func part(_ reader: inout EntryReader) throws(EntryCodingError) -> QuotaEntity.Part? {
            try reader.flag() ? QuotaEntity.Part(try reader.optionalText()) : nil
        }
        let user = try part(&self)
        let clientID = try part(&self)
        return QuotaEntity(user: user, clientID: clientID, address: try part(&self))
    }

    mutating func quota() throws(EntryCodingError) -> Quota {
        let name = try text()
        guard let quota = Quota(rawValue: name) else {
            throw EntryCodingError(description: "a quota \(name): written by a newer Martlet; upgrade this node")
        }
        return quota
    }

    mutating func token() throws(EntryCodingError) -> DelegationToken {
        let id = try text()
        let owner = try text()
        let requester = try text()
        let renewers = try list { (reader: inout EntryReader) throws(EntryCodingError) in Name(try reader.text()) }
        func time(_ reader: inout EntryReader) throws(EntryCodingError) -> WallTime { WallTime(milliseconds: try reader.int()) }
        let issued = try time(&self)
        let expires = try time(&self)
        let expiresAtLatest = try time(&self)
        let fingerprint = try list { (reader: inout EntryReader) throws(EntryCodingError) -> UInt8 in try reader.int() }
        let credentials = try list { (reader: inout EntryReader) throws(EntryCodingError) in
            (try reader.mechanism(), try reader.credential())
        }
        return DelegationToken(
            id: id, owner: Name(owner), requester: Name(requester), renewers: renewers, issued: issued, expires: expires,
            expiresAtLatest: expiresAtLatest, fingerprint: fingerprint, credentials: Dictionary(credentials) { _, last in last })
    }

    private mutating func known<Value: RawRepresentable<Int8>>() throws(EntryCodingError) -> Value {
        let number: Int8 = try int()
        guard let value = Value(rawValue: number) else {
            throw EntryCodingError(description: "an ACL with \(Value.self) \(number): written by a newer Martlet; upgrade this node")
        }
        return value
    }

    mutating func changes() throws(EntryCodingError) -> [ConfigUpdate] {
        try list { (reader: inout EntryReader) throws(EntryCodingError) in
            ConfigUpdate(name: try reader.text(), value: try reader.optionalText())
        }
    }
}
