import Coordination
import KafkaProtocol

// The encoding of share groups, in records and in the image.

extension ShareChange {
    /// The first byte. Never reuse a number.
    private enum Kind: UInt8 {
        case created = 1
        case member = 2
        case removed = 3
        case epoch = 4
        case assignment = 5
        case topic = 6
        case stateEpoch = 7
    }

    func write(to packed: inout PackedWriter) {
        switch self {
        case .created: packed.byte(Kind.created.rawValue)
        case .member(let id, let info):
            packed.byte(Kind.member.rawValue)
            packed.text(id)
            packed.subscription(info.subscription)
            info.write(to: &packed)
        case .removed(let id):
            packed.byte(Kind.removed.rawValue)
            packed.text(id)
        case .epoch(let epoch):
            packed.byte(Kind.epoch.rawValue)
            packed.signed(Int64(epoch))
        case .assignment(let changes):
            packed.byte(Kind.assignment.rawValue)
            packed.count(changes.count)
            for change in changes {
                packed.text(change.member)
                packed.topicPartitions(change.partitions)
            }
        case .topic(let id, let topic):
            packed.byte(Kind.topic.rawValue)
            packed.uuid(id)
            packed.flag(topic != nil)
            topic?.write(to: &packed)
        case .stateEpoch(let epoch, let version):
            packed.byte(Kind.stateEpoch.rawValue)
            packed.signed(epoch)
            packed.unsigned(version)
        }
    }

    init(from packed: inout PackedReader) throws(EntryCodingError) {
        let number = try packed.byte()
        switch Kind(rawValue: number) {
        case .created: self = .created
        case .member:
            let id = try packed.text()
            let subscription = try packed.subscription()
            self = .member(id, try ShareMemberInfo(from: &packed, subscription: subscription))
        case .removed: self = .removed(try packed.text())
        case .epoch: self = .epoch(try packed.int32())
        case .assignment:
            var changes: [ConsumerChange.MemberTarget] = []
            for _ in 0..<(try packed.count(elementBytes: 2)) {
                changes.append(ConsumerChange.MemberTarget(member: try packed.text(), partitions: try packed.topicPartitions()))
            }
            self = .assignment(changes)
        case .topic: self = .topic(try packed.uuid(), try packed.flag() ? try ShareTopic(from: &packed) : nil)
        case .stateEpoch: self = .stateEpoch(try packed.signed(), metadataVersion: try packed.unsigned())
        case nil: throw EntryCodingError(description: "a share group record of kind \(number), which this version of Martlet does not know")
        }
    }
}

extension ShareMembership {
    /// A subscription is written with the first member that has it. Later members refer to it by number.
    func write(to packed: inout PackedWriter) {
        packed.signed(Int64(epoch))
        packed.signed(Int64(assignmentEpoch))
        packed.signed(stateEpoch)
        packed.unsigned(metadataVersion)
        packed.count(topics.count)
        for (id, topic) in topicsInOrder {
            packed.uuid(id)
            topic.write(to: &packed)
        }
        var numbers: [TopicSubscription: Int] = [:]
        packed.count(members.count)
        for (id, member) in members.inOrder {
            let number = numbers[member.info.subscription] ?? numbers.count
            packed.text(id)
            packed.count(number)
            if numbers.updateValue(number, forKey: member.info.subscription) == nil { packed.subscription(member.info.subscription) }
            member.info.write(to: &packed)
            packed.topicPartitions(member.partitions)
        }
    }

    init(from packed: inout PackedReader) throws(EntryCodingError) {
        self.init()
        epoch = try packed.int32()
        assignmentEpoch = try packed.int32()
        stateEpoch = try packed.signed()
        metadataVersion = try packed.unsigned()
        var previousTopic: KafkaUUID?
        for _ in 0..<(try packed.count(elementBytes: 7)) {
            let id = try packed.uuid()
            try inOrder(previousTopic, id)
            previousTopic = id
            replay(.topic(id, try ShareTopic(from: &packed)))
        }
        var known: [TopicSubscription] = []
        var previous: Name?
        for _ in 0..<(try packed.count(elementBytes: 6)) {
            let id = try packed.text()
            try inOrder(previous, Name(id))
            previous = Name(id)
            guard let number = Int(exactly: try packed.unsigned()), number <= known.count else {
                throw EntryCodingError(description: "a member refers to an unknown subscription")
            }
            if number == known.count { known.append(try packed.subscription()) }
            let info = try ShareMemberInfo(from: &packed, subscription: known[number])
            insert(Member(info: info, partitions: try packed.topicPartitions()), as: id)
        }
    }
}

extension ShareMemberInfo {
    /// Without the subscription.
    fileprivate func write(to packed: inout PackedWriter) {
        packed.optionalText(rackID)
        packed.text(clientID)
        packed.text(clientHost)
    }

    fileprivate init(from packed: inout PackedReader, subscription: TopicSubscription) throws(EntryCodingError) {
        self.init(
            rackID: try packed.optionalText(), clientID: try packed.commonText(), clientHost: try packed.commonText(),
            subscription: subscription)
    }
}

extension ShareTopic {
    fileprivate func write(to packed: inout PackedWriter) {
        packed.text(name)
        packed.signed(Int64(originalCount))
        packed.signed(Int64(partitionCount))
        packed.flag(isDeleting)
        packed.count(unconfirmed.count)
        for partition in unconfirmed { packed.signed(Int64(partition)) }
    }

    fileprivate init(from packed: inout PackedReader) throws(EntryCodingError) {
        self.init(
            name: try packed.commonText(), originalCount: try packed.int32(), partitionCount: try packed.int32(), unconfirmed: [],
            isDeleting: try packed.flag())
        guard partitionCount >= 0 else { throw EntryCodingError(description: "a topic has a negative number of partitions") }
        for _ in 0..<(try packed.count()) {
            let partition = try packed.int32()
            try inOrder(unconfirmed.last, partition)
            unconfirmed.append(partition)
        }
    }
}
