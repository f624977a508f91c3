import Authorization
import Coordination
import Environment
import HashTreeCollections
import KafkaProtocol
import Quotas

// The encoding of links and mirrored topics, in commands and in the image.

extension EntryWriter {
    mutating func mirrorChange(_ change: MirrorChange) {
        switch change {
        case .setLink(let value):
            int(UInt8(0))
            link(value)
        case .deleteLink(let name):
            int(UInt8(1))
            text(name)
        case .setTopics(let topics):
            int(UInt8(2))
            list(topics) { $0.mirroredTopic($1.id, $1.state) }
        case .placeGroups(let link, let groups, let value):
            int(UInt8(3))
            text(link)
            texts(groups)
            place(value)
        case .own(let link, let acls, let quotas, let isOwned):
            int(UInt8(4))
            text(link)
            list(acls) { $0.rule($1) }
            list(quotas) { $0.quotaEntity($1) }
            flag(isOwned)
        case .forgetDeletedTopics(let link, let names):
            int(UInt8(5))
            text(link)
            texts(names)
        case .replacePartition(let topic, let index, let record):
            int(UInt8(6))
            uuid(topic)
            int(index)
            partition(record)
        }
    }

    mutating func mirrors(_ table: MirrorTable) {
        list(table.links) { writer, link in
            let ledger = table.ledger(of: link.name)
            writer.link(link)
            writer.list(ledger.groups.sorted { $0.key < $1.key }) {
                $0.text($1.key.text)
                $0.place($1.value)
            }
            writer.list(ledger.acls.sorted()) { $0.rule($1) }
            writer.list(ledger.quotas.sorted()) { $0.quotaEntity($1) }
            writer.list(ledger.deletedTopics.sorted { $0.key < $1.key }) {
                $0.text($1.key)
                $0.uuid($1.value)
            }
        }
        list(table.contents.topics.sorted { $0.key < $1.key }) { $0.mirroredTopic($1.key, $1.value) }
        list(table.contents.retiredIDs.sorted()) { $0.uuid($1) }
        int(table.adoptions)
    }

    private mutating func texts(_ values: [String]) { list(values) { $0.text($1) } }

    private mutating func link(_ link: MirrorLink) {
        let chosen = link.settings
        list(chosen.bootstrap) {
            $0.text($1.host)
            $0.int(UInt16(clamping: $1.port))
        }
        settings(chosen.security.settings)
        for patterns in [chosen.topics, chosen.excludedTopics, chosen.groups, chosen.excludedGroups] { texts(patterns) }
        for value in [chosen.copiesAcls, chosen.copiesQuotas, chosen.forwardsWrites] { flag(value) }
        int(chosen.bytesPerSecond)
        text(link.name)
        text(link.sourceClusterID)
        for value in [link.isSourceMartlet, link.isReverting, link.addsTopics] { flag(value) }
    }

    private mutating func mirroredTopic(_ id: KafkaUUID, _ state: MirroredTopic) {
        uuid(id)
        text(state.link)
        uuid(state.sourceID)
        for value in [state.phase.rawValue, state.groupRule.rawValue, state.attemptsLeft] { int(value) }
        for value in [state.serial, state.mirroredSince, state.mirrorSerial] { int(value) }
        int(state.epochMin)
        int(state.adoption)
        flag(state.isReversed)
        flag(state.isFailingBack)
        text(state.failure)
        texts(state.savedRecords)
    }

    private mutating func place(_ place: GroupPlace?) {
        switch place {
        case nil: int(Int64(-1))
        case .remaining: int(Int64(-2))
        case .moved(let adoption): int(adoption)
        }
    }
}

extension EntryReader {
    mutating func mirrorChange() throws(EntryCodingError) -> MirrorChange {
        switch try int(UInt8.self) {
        case 0: return .setLink(try link())
        case 1: return .deleteLink(try text())
        case 2: return .setTopics(try mirroredTopics())
        case 3: return .placeGroups(link: try text(), try texts(), try place())
        case 4: return .own(link: try text(), acls: try rules(), quotas: try quotaEntities(), isOwned: try flag())
        case 5: return .forgetDeletedTopics(link: try text(), try texts())
        case 6:
            return .replacePartition(
                topic: try uuid(), index: try int(), PartitionRecord(group: RaftGroupID(try int()), replicas: try nodes()))
        case let kind: throw Self.unknown("a mirror change of kind \(kind)")
        }
    }

    mutating func mirrors() throws(EntryCodingError) -> MirrorTable {
        var contents = MirrorTable.Contents()
        for (link, ledger) in try list({ (reader: inout EntryReader) throws(EntryCodingError) in (try reader.link(), try reader.ledger()) })
        {
            contents.links[link.name] = link
            contents.ledgers[link.name] = ledger
        }
        for (id, state) in try mirroredTopics() { contents.topics[id] = state }
        contents.retiredIDs = TreeSet(try list { (reader: inout EntryReader) throws(EntryCodingError) in try reader.uuid() })
        contents.adoptions = try int()
        var table = MirrorTable()
        if contents != table.contents { table.contents = contents }
        return table
    }

    private static func unknown(_ subject: String) -> EntryCodingError {
        EntryCodingError(description: "\(subject): written by a newer Martlet; upgrade this node")
    }

    private mutating func texts() throws(EntryCodingError) -> [String] {
        try list { (reader: inout EntryReader) throws(EntryCodingError) in try reader.text() }
    }

    private mutating func quotaEntities() throws(EntryCodingError) -> [QuotaEntity] {
        try list { (reader: inout EntryReader) throws(EntryCodingError) in try reader.quotaEntity() }
    }

    private mutating func link() throws(EntryCodingError) -> MirrorLink {
        var chosen = LinkSettings()
        chosen.bootstrap = try list { (reader: inout EntryReader) throws(EntryCodingError) in
            SourceAddress(host: try reader.text(), port: Int(try reader.int(UInt16.self)))
        }
        chosen.security = SourceSecurity(try settings())
        (chosen.topics, chosen.excludedTopics, chosen.groups, chosen.excludedGroups) = try (texts(), texts(), texts(), texts())
        (chosen.copiesAcls, chosen.copiesQuotas, chosen.forwardsWrites, chosen.bytesPerSecond) = try (flag(), flag(), flag(), int())
        var link = try MirrorLink(name: text(), sourceClusterID: text(), isSourceMartlet: flag(), settings: chosen)
        (link.isReverting, link.addsTopics) = try (flag(), flag())
        return link
    }

    private mutating func ledger() throws(EntryCodingError) -> LinkLedger {
        var ledger = LinkLedger()
        let groups = try list { (reader: inout EntryReader) throws(EntryCodingError) in (try reader.text(), try reader.place()) }
        for (name, place) in groups { ledger.groups[Name(name)] = place }
        ledger.acls = TreeSet(try rules())
        ledger.quotas = TreeSet(try quotaEntities())
        let topics = try list { (reader: inout EntryReader) throws(EntryCodingError) in (try reader.text(), try reader.uuid()) }
        for (name, id) in topics { ledger.deletedTopics[name] = id }
        return ledger
    }

    private mutating func mirroredTopics() throws(EntryCodingError) -> [(id: KafkaUUID, state: MirroredTopic)] {
        try list { (reader: inout EntryReader) throws(EntryCodingError) in (try reader.uuid(), try reader.mirroredTopic()) }
    }

    private mutating func mirroredTopic() throws(EntryCodingError) -> MirroredTopic {
        let (link, sourceID) = try (text(), uuid())
        guard let phase = MirrorPhase(rawValue: try int()), let rule = MirroredTopic.GroupRule(rawValue: try int()) else {
            throw Self.unknown("a mirrored topic in an unknown state")
        }
        var state = MirroredTopic(link: link, sourceID: sourceID, phase: phase)
        state.groupRule = rule
        state.attemptsLeft = try int()
        (state.serial, state.mirroredSince, state.mirrorSerial) = try (int(), int(), int())
        (state.epochMin, state.adoption, state.isReversed, state.isFailingBack) = try (int(), int(), flag(), flag())
        (state.failure, state.savedRecords) = try (text(), texts())
        return state
    }

    private mutating func place() throws(EntryCodingError) -> GroupPlace? {
        let number: Int64 = try int()
        return number >= 0 ? .moved(upTo: number) : number == -2 ? .remaining : nil
    }
}
