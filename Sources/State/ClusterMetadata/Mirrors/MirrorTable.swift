package import Authorization
package import Environment
import HashTreeCollections
package import KafkaProtocol
package import Quotas

/// A change of the links. Since `FeatureLevel.mirrors`.
package enum MirrorChange: Sendable {
    case setLink(MirrorLink)
    case deleteLink(String)
    /// It precedes the creation of a mirrored topic, so that the topic never exists as an ordinary one.
    case setTopics([(id: KafkaUUID, state: MirroredTopic)])
    /// nil removes their places.
    case placeGroups(link: String, [String], GroupPlace?)
    case own(link: String, acls: [AccessRule], quotas: [QuotaEntity], isOwned: Bool)
    /// Lets the link mirror topics again that were deleted here.
    case forgetDeletedTopics(link: String, [String])
    /// Gives a partition a new, empty Raft group, so that it is copied afresh.
    case replacePartition(topic: KafkaUUID, index: Int32, PartitionRecord)

    /// The topic as ``replacePartition(topic:index:_:)`` finds it; nil for other changes, and if the partition does not exist.
    package func replacement(in image: MetadataImage) -> (topic: TopicRecord, index: Int, old: RaftGroupID, new: PartitionRecord)? {
        guard case .replacePartition(let id, let index, let record) = self, let topic = image.topic(id: id),
            let old = image.partition(topic.name, index)
        else { return nil }
        return (topic, Int(index), old.group, record)
    }

    func replay(on image: inout MetadataImage) {
        guard case (var topic, let index, _, let new)? = replacement(in: image) else { return image.mirrors.replay(self) }
        image.placement.manual[new.group] = image.placement.manual[topic.partitions[index].group]
        if image.placement.growing.contains(topic.partitions[index].group) { image.placement.growing.insert(new.group) }
        image.forget(topic.partitions[index])
        image.placement.totals.add(new.replicas)
        topic.partitions[index] = new
        image.topics[topic.name] = topic
        image.nextGroup = max(image.nextGroup, RaftGroupID(new.group.rawValue + 1))
    }
}

/// The links and the mirrored topics. Copies share structure, and an empty table is one nil pointer.
package struct MirrorTable: Sendable {
    struct Contents: Equatable {
        var links: [String: MirrorLink] = [:]
        var ledgers: [String: LinkLedger] = [:]
        var topics = TreeDictionary<KafkaUUID, MirroredTopic>()
        var retiredIDs = TreeSet<KafkaUUID>()
        var adoptions: Int64 = 0
    }

    private final class Box: Sendable {
        let contents: Contents
        init(_ contents: Contents) { self.contents = contents }
    }

    private var box: Box?

    var contents: Contents {
        get { box?.contents ?? Contents() }
        set { box = Box(newValue) }
    }

    package var hasLinks: Bool { box?.contents.links.isEmpty == false }
    /// In order of name.
    package var links: [MirrorLink] { box?.contents.links.values.sorted { $0.name < $1.name } ?? [] }
    /// The highest ``MirroredTopic/adoption``.
    package var adoptions: Int64 { box?.contents.adoptions ?? 0 }

    package func link(_ name: String) -> MirrorLink? { box?.contents.links[name] }
    package func ledger(of link: String) -> LinkLedger { box?.contents.ledgers[link] ?? LinkLedger() }

    /// Nil for a topic that was never part of a link.
    package subscript(topic: KafkaUUID) -> MirroredTopic? { box?.contents.topics[topic] }

    package func hasMoved(_ group: String, from link: String) -> Bool {
        if case .moved = ledger(of: link).groups[Name(group)] { true } else { false }
    }

    /// Whether a mirrored topic with this id was deleted here.
    package func isRetired(_ id: KafkaUUID) -> Bool { box?.contents.retiredIDs.contains(id) ?? false }

    /// The link whose source has the group's offsets in the topic; nil if they are this cluster's. It ignores the link's group filter.
    package func link(holding group: String, in topic: KafkaUUID) -> MirrorLink? {
        guard let state = self[topic], state.groupRule == .all || state.groupRule == .remaining else { return nil }
        switch ledger(of: state.link).groups[Name(group)] {
        case .moved(let adoption): if state.adoption <= adoption || state.groupRule == .remaining { return nil }
        case .remaining: break
        case nil: if state.groupRule == .remaining { return nil }
        }
        return link(state.link)
    }

    mutating func replay(_ change: MirrorChange) {
        var next = contents
        switch change {
        case .setLink(let link):
            next.links[link.name] = link
            next.ledgers[link.name] = ledger(of: link.name)
        case .deleteLink(let name):
            next.links[name] = nil
            next.ledgers[name] = nil
            for (id, var state) in next.topics where state.link == name {
                state.link = ""
                state.groupRule = .none
                next.topics[id] = state
            }
        case .setTopics(let topics):
            for (id, state) in topics {
                next.topics[id] = state
                next.adoptions = max(next.adoptions, state.adoption)
            }
        case .placeGroups(let link, let groups, let place):
            for group in groups { next.ledgers[link]?.groups[Name(group)] = place }
        case .own(let link, let acls, let quotas, isOwned: true):
            next.ledgers[link]?.acls.formUnion(acls)
            next.ledgers[link]?.quotas.formUnion(quotas)
        case .own(let link, let acls, let quotas, isOwned: false):
            next.ledgers[link]?.acls.subtract(acls)
            next.ledgers[link]?.quotas.subtract(quotas)
        case .forgetDeletedTopics(let link, let names):
            for name in names { next.ledgers[link]?.deletedTopics[name] = nil }
        case .replacePartition: return
        }
        contents = next
    }

    mutating func replayDeletion(of topic: TopicRecord) {
        guard let state = self[topic.id] else { return }
        var next = contents
        next.topics[topic.id] = nil
        next.retiredIDs.insert(topic.id)
        next.ledgers[state.link]?.deletedTopics[topic.name] = state.sourceID
        contents = next
    }
}

/// A topic of a link.
package struct LinkedTopic: Sendable {
    package var record: TopicRecord
    package var state: MirroredTopic

    /// Nil unless the topic exists, and is or was part of a link.
    package init?(_ id: KafkaUUID, in image: MetadataImage) {
        guard let record = image.topic(id: id), let state = image.mirrors[id] else { return nil }
        self.record = record
        self.state = state
    }

    /// The topics of a link, in order of name.
    package static func all(of link: String, in image: MetadataImage) -> [LinkedTopic] {
        image.mirrors.contents.topics.compactMap { id, state in
            state.link == link ? LinkedTopic(id, in: image) : nil
        }.sorted { $0.record.name < $1.record.name }
    }
}
