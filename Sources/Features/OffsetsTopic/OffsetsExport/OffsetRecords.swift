import Algorithms
import Environment
import GroupCoordinator
import KafkaProtocol
import NIOCore
import PeerCalls

/// Writes a group as Kafka's `OffsetCommit` and `GroupMetadata` records. Each value has the newest version that Burrow 1.2 reads.
enum OffsetRecords {
    /// A group whose value would be larger is written without its members. It is about the limit of Kafka's topic.
    static let groupValueBytesMax = 1 << 20

    /// A group with a longer id is left out. Each key repeats the id, but the coordinator's memory limit counts it only once.
    static let groupIDBytesMax = 512

    /// Encodes the records of one topic, or the group's own. A large group is so encoded over several turns.
    typealias Part = () -> [OffsetsTopicRecord]

    private static let offsetKeyType: Int16 = 1
    private static let groupKeyType: Int16 = 2
    private static let consumerProtocolType = "consumer"

    /// The records that turn one state of a group into another. nil stands for a group that does not exist.
    static func changes(of name: String, from old: GroupImage?, to new: GroupImage?) -> [Part] {
        guard name.utf8.count <= groupIDBytesMax else { return [] }
        // A share group has no committed offsets, and no member owns a partition.
        let old = old?.membership.share == nil ? old : nil
        let new = new?.membership.share == nil ? new : nil
        var parts: [Part] = []
        for topic in old?.offsets.topics ?? [] where new?.offsets[topic.name] == nil {
            parts.append { records(of: name, topic.name, from: topic.partitions, to: []) }
        }
        for topic in new?.offsets.topics ?? [] {
            let former = old?.offsets[topic.name]?.partitions ?? []
            if former != topic.partitions { parts.append { records(of: name, topic.name, from: former, to: topic.partitions) } }
        }
        guard old?.membership != new?.membership else { return parts }
        parts.append {
            var key = ByteBuffer(integer: groupKeyType)
            key.writeKafkaString(name)
            return [OffsetsTopicRecord(key: key, value: new.map { value(of: $0.membership) })]
        }
        return parts
    }

    /// The group id, with which both types of key begin; nil if the key is malformed.
    static func group(of key: ByteBuffer) -> String? {
        guard let length = key.getInteger(at: key.readerIndex + 2, as: UInt16.self) else { return nil }
        return key.getString(at: key.readerIndex + 4, length: Int(length))
    }

    // MARK: - Offsets

    private static func records(
        of group: String, _ topic: String, from old: [OffsetTable.Entry], to new: [OffsetTable.Entry]
    ) -> [OffsetsTopicRecord] {
        var records: [OffsetsTopicRecord] = []
        func add(_ partition: Int32, _ offset: CommittedOffset?) {
            var key = ByteBufferAllocator().buffer(capacity: 10 + group.utf8.count + topic.utf8.count)
            key.writeInteger(offsetKeyType)
            key.writeKafkaString(group)
            key.writeKafkaString(topic)
            key.writeInteger(partition)
            records.append(OffsetsTopicRecord(key: key, value: offset.map { value(of: $0) }))
        }
        var former = old[...]
        for entry in new {
            while let gone = former.first, gone.partition < entry.partition { add(former.removeFirst().partition, nil) }
            let previous = former.first?.partition == entry.partition ? former.popFirst() : nil
            if previous != entry { add(entry.partition, entry.offset) }
        }
        for gone in former { add(gone.partition, nil) }
        return records
    }

    /// Version 3, which has the leader epoch. As in Kafka, an offset with its own expiry time has version 1.
    private static func value(of offset: CommittedOffset) -> ByteBuffer {
        var value = ByteBufferAllocator().buffer(capacity: 28 + offset.metadata.utf8.count)
        value.writeInteger(offset.expiresAt == nil ? 3 : 1, as: Int16.self)
        value.writeInteger(offset.offset)
        if offset.expiresAt == nil { value.writeInteger(offset.leaderEpoch) }
        value.writeKafkaString(offset.metadata)
        value.writeInteger(offset.committedAt.milliseconds)
        if let expiry = offset.expiresAt { value.writeInteger(expiry.milliseconds) }
        return value
    }

    // MARK: - Members

    /// Version 1. Readers know only classic groups, so the other kinds are written as those.
    private static func value(of membership: GroupMembership) -> ByteBuffer {
        var value = ByteBuffer(integer: Int16(1))
        if case .classic(let classic) = membership {
            value.writeGroupHeader(type: classic.protocolType ?? "", membership.generation, classic.protocolName, leader: classic.leader)
            value.writeMembers(classic.members.sorted { Name($0.key) < Name($1.key) }.map(\.value)) { value, member in
                value.writeMember(member, subscription: member.protocols.first { $0.name == classic.protocolName }?.metadata ?? [])
            }
        } else if let consumer = membership.consumer, !consumer.members.isEmpty {
            value.writeGroupHeader(type: consumerProtocolType, membership.generation, consumer.assignor, leader: nil)
            value.writeMembers(consumer.members.inOrder.map(\.value)) { value, member in
                value.writeMember(classicForm(of: member, in: consumer), subscription: subscription(of: member))
            }
        } else if let streams = membership.streams, streams.emptySince == nil {
            value.writeGroupHeader(type: consumerProtocolType, membership.generation, StreamsReporter.assignor, leader: nil)
            let subscription = consumerProtocolBytes(streams.inputTopics) { bytes, topic in bytes.writeKafkaString(topic) }
            value.writeMembers(streams.partitionOwners) { value, owner in
                var member = owner.member
                member.assignment = assignment(of: owner.partitions.sorted { $0.key < $1.key }.map { ($0.key, $0.value) })
                value.writeMember(member, subscription: subscription)
            }
        } else {
            value.writeGroupHeader(type: consumerProtocolType, membership.generation, nil, leader: nil)
            value.writeInteger(Int32(0))
        }
        return value
    }

    /// A member of the consumer protocol has no session timeout of its own.
    private static func classicForm(of member: ConsumerMember, in group: ConsumerMembership) -> MemberImage {
        let topics: [(name: String, partitions: [Int32])] = member.progress.assigned.chunked(on: \.item.topic).compactMap { id, held in
            group.topics[id].map { ($0.name, held.map(\.item.partition)) }
        }
        let info = member.info
        return MemberImage(
            id: member.id, instanceID: info.instanceID, clientID: info.clientID, clientHost: info.clientHost,
            sessionTimeoutMilliseconds: info.classic?.sessionTimeoutMilliseconds ?? -1,
            rebalanceTimeoutMilliseconds: info.rebalanceTimeoutMilliseconds, protocols: [], assignment: assignment(of: topics))
    }

    private static func assignment(of topics: [(name: String, partitions: [Int32])]) -> Bytes {
        consumerProtocolBytes(topics) { bytes, topic in
            bytes.writeKafkaString(topic.name)
            bytes.writeInteger(Int32(topic.partitions.count))
            for partition in topic.partitions { bytes.writeInteger(partition) }
        }
    }

    private static func subscription(of member: ConsumerMember) -> Bytes {
        consumerProtocolBytes(member.info.subscription.names) { bytes, topic in bytes.writeKafkaString(topic.text) }
    }

    /// A subscription or an assignment of version 0: a list of topics, and no user data.
    private static func consumerProtocolBytes<Topic>(_ topics: [Topic], write: (inout ByteBuffer, Topic) -> Void) -> Bytes {
        var bytes = ByteBuffer(integer: Int16(0))
        bytes.writeInteger(Int32(topics.count))
        for topic in topics { write(&bytes, topic) }
        bytes.writeInteger(Int32(-1))
        return Bytes(bytes.readableBytesView)
    }
}

extension OffsetsTopicRecord {
    var byteCount: Int { key.readableBytes + (value?.readableBytes ?? 0) }
}

extension ByteBuffer {
    fileprivate static let stringBytesMax = Int(Int16.max)

    /// A longer string than the format allows is cut.
    fileprivate mutating func writeKafkaString(_ text: String?) {
        writeInteger(Int16(clamping: text?.utf8.count ?? -1))
        guard let text else { return }
        if text.utf8.count <= Self.stringBytesMax { writeString(text) } else { writeBytes(text.utf8.prefix(Self.stringBytesMax)) }
    }

    fileprivate mutating func writeGroupHeader(type: String, _ generation: Int32, _ protocolName: String?, leader: String?) {
        writeKafkaString(type)
        writeInteger(generation)
        writeKafkaString(protocolName)
        writeKafkaString(leader)
    }

    fileprivate mutating func writeMembers<Member>(_ members: [Member], write: (inout ByteBuffer, Member) -> Void) {
        let start = writerIndex
        writeInteger(Int32(members.count))
        for member in members {
            write(&self, member)
            guard readableBytes > OffsetRecords.groupValueBytesMax else { continue }
            moveWriterIndex(to: start)
            writeInteger(Int32(0))
            return
        }
    }

    fileprivate mutating func writeMember(_ member: MemberImage, subscription: Bytes) {
        for text in [member.id, member.clientID, member.clientHost] { writeKafkaString(text) }
        writeInteger(member.rebalanceTimeoutMilliseconds)
        writeInteger(member.sessionTimeoutMilliseconds)
        for bytes in [subscription, member.assignment] {
            writeInteger(Int32(bytes.count))
            writeBytes(bytes)
        }
    }
}
