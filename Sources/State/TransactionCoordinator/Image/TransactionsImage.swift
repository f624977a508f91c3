package import Coordination
package import Environment
package import KafkaProtocol

/// The replicated state of all transactional ids of one coordinator shard.
package struct TransactionsImage: CoordinatorImage, Equatable {
    package internal(set) var transactions = SortedNameTable<TransactionImage>()
    /// The ids that have an open transaction or carried-over participants. It follows from ``transactions``, and is not encoded.
    private var activeNames: Set<Name> = []
    /// Finds an id by its current producer id. It too follows from ``transactions``. The values mean nothing.
    private var owners = SortedTable<Owner, Bool>()
    package var featureLevel = FeatureLevel.first

    private struct Owner: SortedTableKey {
        let producerID: Int64
        /// Nil sorts first.
        let name: String?

        func compareKey(with other: Owner) -> Int {
            guard producerID == other.producerID else { return producerID.compareKey(with: other.producerID) }
            guard let name, let otherName = other.name else { return (name == nil ? 0 : 1) - (other.name == nil ? 0 : 1) }
            return name.compareKey(with: otherName)
        }
    }

    package init() {}

    /// The ids that have an open transaction or carried-over participants, sorted by name. It does not visit the idle ids.
    package var active: [(name: String, value: TransactionImage)] {
        activeNames.sorted().compactMap { name in transactions[name.text].map { (name.text, $0) } }
    }

    /// The ids that have one of these producer ids now, and all active ones, sorted by name. It does not visit the other ids.
    func activeOrOwning(_ producerIDs: Set<Int64>) -> [(name: String, value: TransactionImage)] {
        var names = activeNames
        for id in producerIDs {
            var last = Owner(producerID: id, name: nil)
            while let next = owners.name(after: last), next.producerID == id, let name = next.name {
                names.insert(Name(name))
                last = next
            }
        }
        return names.sorted().compactMap { name in transactions[name.text].map { (name.text, $0) } }
    }

    /// Never fails, because a follower cannot reject a committed record. A record that does not fit the state changes nothing.
    package mutating func replay(_ record: TransactionRecord) {
        let formerID = transactions[record.name]?.producer.id
        switch record.change {
        case .initialized(let producer, let former, let timeout):
            var next = TransactionImage(producer, timeoutMilliseconds: timeout, at: record.at)
            next.former = former
            next.serial = transactions[record.name]?.serial ?? 0
            transactions[record.name] = next
        case .forgotten: transactions[record.name] = nil
        case .joined(let groups): transactions[record.name]?.join(groups, at: record.at)
        case .ending(let commits, let endedAs, let producer, let former, let participants):
            transactions[record.name]?.decide(commits: commits, endedAs, producer, former, participants, at: record.at)
        case .ended: transactions[record.name]?.end(at: record.at)
        case .allFenced:
            for name in transactions.names {
                let formerID = transactions[name]?.producer.id
                transactions[name]?.fenceForGood(at: record.at)
                index(name, formerID: formerID)
            }
        }
        index(record.name, formerID: formerID)
    }

    private mutating func index(_ name: String, formerID: Int64?) {
        let transaction = transactions[name]
        if transaction?.producer.id != formerID {
            if let formerID { owners[Owner(producerID: formerID, name: name)] = nil }
            if let id = transaction?.producer.id { owners[Owner(producerID: id, name: name)] = true }
        }
        let isActive = transaction.map { $0.isOpen || !$0.carried.isEmpty } ?? false
        if isActive { activeNames.insert(Name(name)) } else { activeNames.remove(Name(name)) }
    }

    package static func recordOfUncleanElection(at time: WallTime) -> TransactionRecord? { TransactionRecord("", at: time, .allFenced) }

    /// In order of name, so that equal images give equal bytes.
    package func encode(into writer: inout EntryWriter) {
        let version = TransactionRecord.versions.written(at: max(writer.featureLevel, featureLevel))
        writer.int(UInt8(version))
        writer.list(transactions.inOrder) { writer, entry in
            let (name, transaction) = entry
            writer.text(name)
            writer.producer(transaction.producer)
            writer.optionalProducer(transaction.former)
            writer.int(transaction.timeoutMilliseconds)
            writer.int(transaction.phase.rawValue)
            writer.int(transaction.serial)
            writer.list(transaction.participants.sorted()) { $0.int($1.rawValue) }
            writer.optionalProducer(transaction.endedAs)
            writer.int(transaction.startedAt?.milliseconds ?? .min)
            writer.int(transaction.changedAt.milliseconds)
            if version >= 2 { writer.list(transaction.carried.sorted()) { $0.int($1.rawValue) } }
        }
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let version = try reader.version(TransactionRecord.versions, "a snapshot of transactions")
        let read = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            var (name, transaction) = try TransactionImage.read(&reader)
            if version >= 2 { transaction.carried = Set(try reader.groups()) }
            return (name, transaction)
        }
        for (name, transaction) in read {
            transactions[name] = transaction
            index(name, formerID: nil)
        }
        featureLevel = reader.featureLevel
    }
}

extension TransactionImage {
    fileprivate mutating func join(_ groups: [RaftGroupID], at time: WallTime) {
        guard endedAs == nil else { return }
        if phase != .ongoing {
            phase = .ongoing
            startedAt = time
        }
        participants.formUnion(groups)
        changedAt = time
    }

    fileprivate mutating func decide(
        commits: Bool, _ endedAs: ProducerIdentity, _ producer: ProducerIdentity, _ former: ProducerIdentity?,
        _ participants: [RaftGroupID]?,
        at time: WallTime
    ) {
        guard self.endedAs == nil else { return }
        if let participants { self.participants.formUnion(participants) }
        carried = participants == nil || producer == self.producer ? [] : self.participants
        phase = commits ? .committing : .aborting
        startedAt = startedAt ?? time
        self.endedAs = endedAs
        self.producer = producer
        self.former = former
        serial += 1
        changedAt = time
    }

    /// Aborts the open transaction and uses up the epochs, so the next producer gets a new producer id. A running producer may have any
    /// epoch of the old one. A commit or abort that is already decided still completes.
    fileprivate mutating func fenceForGood(at time: WallTime) {
        let fenced = ProducerIdentity(id: producer.id, epoch: .max)
        // A transaction with only carried-over participants may have begun without a log record.
        if endedAs == nil, phase == .ongoing || !carried.isEmpty {
            participants.formUnion(carried)
            decide(commits: false, fenced, fenced, nil, nil, at: time)
        }
        producer = fenced
        former = nil
    }

    fileprivate mutating func end(at time: WallTime) {
        guard endedAs != nil else { return }
        phase = phase == .committing ? .committed : .aborted
        endedAs = nil
        participants = []
        changedAt = time
    }

    fileprivate static func read(_ reader: inout EntryReader) throws(EntryCodingError) -> (String, TransactionImage) {
        let name = try reader.text()
        let producer = try reader.producer()
        let former = try reader.optionalProducer()
        let timeout = try reader.int(Int32.self)
        var transaction = TransactionImage(producer, timeoutMilliseconds: timeout, at: WallTime(milliseconds: 0))
        transaction.former = former
        let number = try reader.int(UInt8.self)
        guard let phase = Phase(rawValue: number) else {
            throw EntryCodingError(description: "transaction state \(number), which this version of Martlet does not know")
        }
        transaction.phase = phase
        transaction.serial = try reader.int()
        transaction.participants = Set(try reader.groups())
        transaction.endedAs = try reader.optionalProducer()
        let startedAt = try reader.int(Int64.self)
        transaction.startedAt = startedAt == .min ? nil : WallTime(milliseconds: startedAt)
        transaction.changedAt = WallTime(milliseconds: try reader.int())
        return (name, transaction)
    }
}
