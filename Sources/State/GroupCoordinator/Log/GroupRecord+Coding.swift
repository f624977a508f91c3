package import Coordination
import Environment

extension GroupRecord {
    /// The first byte of an encoded record. Never reuse a number.
    fileprivate enum Kind: UInt8 {
        case generation = 1
        case assignment = 2
        case membersRemoved = 3
        case memberReplaced = 4
        case offsets = 5
        case offsetsRemoved = 6
        case deleted = 7
        case transactionalOffsets = 8
        case transactionEnded = 9
        case latestPendingOffsets = 10
        case consumer = 11
        case offsetOrigin = 12
        case share = 13
        case holdAbandoned = 14
        case streams = 15
        case history = 40
    }

    /// All record kinds and the image share one version, because they share encodings. Version 2 added transactional offsets to the image.
    /// Version 3 added their write order, groups of the consumer protocol, and the offset history. Version 4 added topic ids.
    /// Version 5 added share groups, and version 6 the members that have given up on a held heartbeat. Version 7 added streams groups,
    /// and version 8 their static members.
    static let versions = FormatVersions(
        since: FeatureLevel.first, FeatureLevel.transactions, FeatureLevel.offsetOrder, .offsetTopicIDs, .shareGroups, .impatientMembers,
        .streamsGroups, .staticStreamsMembers)

    package func encode(into writer: inout EntryWriter) {
        // A new coordinator can inherit a static member before its metadata has the level. It must not drop the instance id.
        let level = if case .streams(let change) = change { max(writer.featureLevel, change.featureLevel) } else { writer.featureLevel }
        var packed = PackedWriter(Self.versions.written(at: level))
        switch change {
        case .generation(let generation):
            packed.begin(.generation, group)
            packed.generation(generation)
        case .assignment(let generation, let byMember, let syncMilliseconds):
            packed.begin(.assignment, group)
            packed.signed(Int64(generation))
            packed.signed(syncMilliseconds)
            packed.count(byMember.count)
            for (member, assignment) in byMember.sorted(by: { $0.key < $1.key }) {
                packed.text(member)
                packed.bytes(assignment)
            }
        case .membersRemoved(let members, let time):
            packed.begin(.membersRemoved, group)
            packed.signed(time.milliseconds)
            packed.count(members.count)
            for member in members { packed.text(member) }
        case .memberReplaced(let old, let member):
            packed.begin(.memberReplaced, group)
            packed.text(old)
            packed.member(member)
        case .consumer(let change):
            packed.begin(.consumer, group)
            packed.consumerChange(change)
        case .share(let change):
            packed.begin(.share, group)
            change.write(to: &packed)
        case .streams(let change):
            packed.begin(.streams, group)
            change.write(to: &packed)
        case .holdAbandoned(let member):
            packed.begin(.holdAbandoned, group)
            packed.text(member)
        case .offsets(let changes, let time):
            packed.begin(.offsets, group)
            packed.offsets(changes, at: time)
        case .offsetsRemoved(let partitions):
            packed.begin(.offsetsRemoved, group)
            packed.partitions(partitions)
        case .offsetOrigin(let origin, let topic):
            packed.begin(.offsetOrigin, group)
            packed.origin(origin)
            packed.text(topic)
        case .deleted: packed.begin(.deleted, group)
        case .history(let change):
            packed.begin(.history, group)
            packed.historyChange(change)
        case .transactionalOffsets(let changes, let transaction, let time):
            packed.begin(.transactionalOffsets, group)
            packed.transaction(transaction)
            packed.offsets(changes, at: time)
        case .transactionEnded(let transaction, let commits, let time):
            packed.begin(.transactionEnded, group)
            packed.transaction(transaction)
            packed.flag(commits)
            packed.signed(time.milliseconds)
        case .latestPendingOffsets(let partitions, let producer):
            packed.begin(.latestPendingOffsets, group)
            packed.partitions(partitions)
            packed.signed(producer)
        }
        packed.finish(into: &writer)
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self = try PackedReader.read(from: &reader) { packed throws(EntryCodingError) in try GroupRecord(packed: &packed) }
    }

    private init(packed: inout PackedReader) throws(EntryCodingError) {
        let number = try packed.byte()
        guard let kind = Kind(rawValue: number) else {
            throw EntryCodingError(description: "a group record of kind \(number), which this version of Martlet does not know")
        }
        try packed.begin(Self.versions, "a group record of kind \(number)")
        group = try packed.text()
        switch kind {
        case .generation: change = .generation(try packed.generation())
        case .assignment:
            let generation = try packed.int32()
            let syncMilliseconds = try packed.signed()
            var byMember: [String: Bytes] = [:]
            for _ in 0..<(try packed.count(elementBytes: 2)) {
                let member = try packed.text()
                guard byMember.updateValue(try packed.bytes(), forKey: member) == nil else {
                    throw EntryCodingError(description: "an assignment lists a member twice")
                }
            }
            change = .assignment(generation: generation, byMember: byMember, syncMilliseconds: syncMilliseconds)
        case .membersRemoved:
            let time = WallTime(milliseconds: try packed.signed())
            var members: [String] = []
            for _ in 0..<(try packed.count()) { members.append(try packed.text()) }
            change = .membersRemoved(members, at: time)
        case .memberReplaced:
            let old = try packed.text()
            change = .memberReplaced(old: old, with: try packed.member())
        case .consumer: change = .consumer(try packed.consumerChange())
        case .share: change = .share(try ShareChange(from: &packed))
        case .streams: change = .streams(try StreamsChange(from: &packed))
        case .holdAbandoned: change = .holdAbandoned(member: try packed.text())
        case .offsets:
            let (changes, time) = try packed.offsets()
            change = .offsets(changes, at: time)
        case .offsetsRemoved: change = .offsetsRemoved(try packed.partitions())
        case .offsetOrigin: change = .offsetOrigin(try packed.origin(), topic: try packed.text())
        case .deleted: change = .deleted
        case .history: change = .history(try packed.historyChange())
        case .transactionalOffsets:
            let transaction = try packed.transaction()
            let (changes, time) = try packed.offsets()
            change = .transactionalOffsets(changes, in: transaction, at: time)
        case .latestPendingOffsets: change = .latestPendingOffsets(try packed.partitions(), producerID: try packed.signed())
        case .transactionEnded:
            change = .transactionEnded(
                try packed.transaction(), commits: try packed.flag(), at: WallTime(milliseconds: try packed.signed()))
        }
    }
}

extension PackedReader {
    fileprivate mutating func transaction() throws(EntryCodingError) -> GroupTransaction {
        GroupTransaction(producerID: try signed(), number: try unsigned())
    }
}

extension PackedWriter {
    fileprivate mutating func transaction(_ transaction: GroupTransaction) {
        signed(transaction.producerID)
        unsigned(transaction.number)
    }

    fileprivate mutating func begin(_ kind: GroupRecord.Kind, _ group: String) {
        byte(kind.rawValue)
        byte(UInt8(version))
        text(group)
    }
}
