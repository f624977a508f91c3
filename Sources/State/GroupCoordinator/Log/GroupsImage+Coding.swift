package import Coordination
import Environment
import KafkaProtocol

extension GroupsImage {
    /// Everything in order of name, so that equal images give equal bytes.
    package func encode(into writer: inout EntryWriter) {
        let version = GroupRecord.versions.written(at: max(writer.featureLevel, featureLevel))
        var packed = PackedWriter(version, capacity: 1024 + 256 * groups.count)
        packed.byte(UInt8(version))
        packed.count(groups.count)
        for (name, group) in groups {
            packed.text(name)
            packed.group(group)
        }
        if version >= 2 { packed.transactional(transactional) }
        if version >= 3 { packed.order(transactional.order) }
        if version >= 3 { packed.histories(history) }
        if version >= 6 { impatient.write(to: &packed) }
        packed.finish(into: &writer)
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        (groups, transactional, history, impatient) = try PackedReader.read(from: &reader) { packed throws(EntryCodingError) in
            try packed.begin(GroupRecord.versions, "a snapshot of consumer groups")
            let count = try packed.count(elementBytes: 8)
            var groups = SortedNameTable<GroupImage>()
            var previous: Name?
            for _ in 0..<count {
                let name = try packed.text()
                try inOrder(previous, Name(name))
                groups[name] = try packed.group()
                previous = Name(name)
            }
            var transactional = packed.version >= 2 ? try packed.transactional() : TransactionalOffsets()
            if packed.version >= 3 { transactional.order = try packed.order() }
            let history = packed.version >= 3 ? try packed.histories() : SortedNameTable<OffsetHistory>()
            let impatient = packed.version >= 6 ? try ImpatientMembers(from: &packed) : ImpatientMembers()
            return (groups, transactional, history, impatient)
        }
        index = GroupIndex(of: self)
        featureLevel = reader.featureLevel
    }
}

/// A classic group begins with its generation and its phase. A consumer group has 0 and this byte there.
private let consumerGroupMark: UInt8 = 0x80
private let shareGroupMark: UInt8 = 0x81
private let streamsGroupMark: UInt8 = 0x82

extension PackedWriter {
    fileprivate mutating func group(_ group: GroupImage) {
        switch group.membership {
        case .classic(let membership): classicGroup(membership, group.offsets)
        case .consumer(let membership):
            signed(0)
            byte(consumerGroupMark)
            consumerGroup(membership)
            offsets(group.offsets)
        case .share(let membership):
            signed(0)
            byte(shareGroupMark)
            membership.write(to: &self)
        case .streams(let membership):
            signed(0)
            byte(streamsGroupMark)
            membership.write(to: &self)
            offsets(group.offsets)
        }
    }

    private mutating func classicGroup(_ group: ClassicMembership, _ table: OffsetTable) {
        signed(Int64(group.generation))
        byte(group.phase.rawValue)
        optionalText(group.protocolType)
        optionalText(group.protocolName)
        optionalText(group.leader)
        count(group.members.count)
        if group.members.count == 1 {
            for member in group.members.values { self.member(member) }
        } else {
            for (_, member) in group.members.sorted(by: { $0.key < $1.key }) { self.member(member) }
        }
        optionalNumber(group.emptySince?.milliseconds)
        offsets(table)
        count(group.history.count)
        for fact in group.history { self.fact(fact) }
    }

    private mutating func offsets(_ offsets: OffsetTable) {
        count(offsets.topics.count)
        guard let first = offsets.topics.first?.partitions.first?.offset.committedAt else { return }
        signed(first.milliseconds)
        for topic in offsets.topics {
            text(topic.name)
            if version >= 4 {
                flag(topic.origin != nil)
                if let known = topic.origin { origin(known) }
            }
            count(topic.partitions.count)
            for entry in topic.partitions { offset(entry.offset, of: entry.partition, near: first) }
        }
    }
}

extension PackedWriter {
    fileprivate mutating func transactional(_ transactional: TransactionalOffsets) {
        signed(transactional.sweptAt.milliseconds)
        count(transactional.producers.count)
        for (id, producer) in transactional.producers.sorted(by: { $0.key < $1.key }) {
            signed(id)
            unsigned(producer.ended)
            flag(producer.open != nil)
            if let open = producer.open { unsigned(open) }
            signed(producer.changedAt.milliseconds)
            count(producer.groups.count)
            for name in producer.groups.sorted().map(\.text) {
                text(name)
                offsets(transactional.offsets[name]?[id] ?? OffsetTable())
            }
        }
    }

    fileprivate mutating func order(_ order: PendingOffsetOrder) {
        count(order.writers.count)
        for (group, writers) in order.writers.inOrder {
            text(group)
            let sorted = writers.sorted { ($0.key.topic, $0.key.partition) < ($1.key.topic, $1.key.partition) }
            partitions(sorted.map(\.key))
            for (_, producers) in sorted {
                count(producers.count)
                for producer in producers { signed(producer) }
            }
        }
    }
}

extension PackedReader {
    fileprivate mutating func order() throws(EntryCodingError) -> PendingOffsetOrder {
        var order = PendingOffsetOrder()
        var previous: Name?
        for _ in 0..<(try count(elementBytes: 2)) {
            let group = try text()
            try inOrder(previous, Name(group))
            previous = Name(group)
            for partition in try partitions() {
                var producers: [Int64] = []
                for _ in 0..<(try count()) { producers.append(try signed()) }
                order.set(producers, for: partition, of: group)
            }
        }
        return order
    }

    fileprivate mutating func transactional() throws(EntryCodingError) -> TransactionalOffsets {
        var transactional = TransactionalOffsets()
        transactional.sweptAt = WallTime(milliseconds: try signed())
        var previous: Int64?
        for _ in 0..<(try count(elementBytes: 5)) {
            let id = try signed()
            try inOrder(previous, id)
            previous = id
            let ended = try unsigned()
            let open = try flag() ? try unsigned() : nil
            var producer = TransactionalOffsets.Producer(ended: ended, open: open, changedAt: WallTime(milliseconds: try signed()))
            var last: Name?
            for _ in 0..<(try count(elementBytes: 2)) {
                let name = try text()
                try inOrder(last, Name(name))
                last = Name(name)
                producer.groups.insert(Name(name))
                transactional.offsets[name, default: [:]][id] = try offsetTable()
            }
            transactional.producers[id] = producer
        }
        return transactional
    }

    fileprivate mutating func group() throws(EntryCodingError) -> GroupImage {
        var group = ClassicMembership()
        group.generation = try int32()
        let number = try byte()
        if number == consumerGroupMark, group.generation == 0, version >= 3 {
            return GroupImage(membership: .consumer(try consumerGroup()), offsets: try offsetTable())
        }
        if number == shareGroupMark, group.generation == 0, version >= 5 {
            return GroupImage(membership: .share(try ShareMembership(from: &self)))
        }
        if number == streamsGroupMark, group.generation == 0, version >= 7 {
            return GroupImage(membership: .streams(try StreamsMembership(from: &self)), offsets: try offsetTable())
        }
        guard let phase = GroupPhase(rawValue: number) else {
            throw EntryCodingError(description: "group state \(number), which this version of Martlet does not know")
        }
        group.phase = phase
        group.protocolType = try optionalText()
        group.protocolName = try optionalText()
        group.leader = try optionalText()
        let members = try count(elementBytes: 8)
        guard phase != .empty || members == 0 else { throw EntryCodingError(description: "an empty group with \(members) members") }
        group.members.reserveCapacity(members)
        var previous: String?
        for _ in 0..<members {
            let member = try member()
            try inOrder(previous, member.id)
            previous = member.id
            group.members[member.id] = member
        }
        group.emptySince = try optionalNumber().map { WallTime(milliseconds: $0) }
        let offsets = try offsetTable()
        for _ in 0..<(try count(elementBytes: 7)) { group.history.append(try fact()) }
        return GroupImage(membership: .classic(group), offsets: offsets)
    }

    private mutating func offsetTable() throws(EntryCodingError) -> OffsetTable {
        var table = OffsetTable()
        let topics = try count(elementBytes: 2)
        guard topics > 0 else { return table }
        let first = WallTime(milliseconds: try signed())
        table.topics.reserveCapacity(topics)
        for _ in 0..<topics {
            let name = try commonText()
            try inOrder(table.topics.last?.name, name)
            var topic = OffsetTable.Topic(name: name, partitions: [])
            if version >= 4, try flag() { topic.origin = try origin() }
            let partitions = try count(elementBytes: 6)
            guard partitions > 0 else { throw EntryCodingError(description: "a topic without offsets") }
            topic.partitions.reserveCapacity(partitions)
            for _ in 0..<partitions {
                let (offset, partition) = try offset(near: first)
                try inOrder(topic.partitions.last?.partition, partition)
                topic.partitions.append(OffsetTable.Entry(offset: offset, partition: partition))
            }
            table.topics.append(topic)
        }
        return table
    }
}

/// Images are written sorted, so any other order means corruption. The check also catches duplicate names, which would be lost silently.
func inOrder<Name: Comparable>(_ previous: Name?, _ name: Name) throws(EntryCodingError) {
    if let previous, previous >= name { throw EntryCodingError(description: "a snapshot of consumer groups is not sorted") }
}
