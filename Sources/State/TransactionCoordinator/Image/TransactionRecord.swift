package import Coordination
package import Environment

/// A replicated change to one transactional id, or to all of them.
package struct TransactionRecord: CoordinatorRecord, Equatable {
    package var name: String
    package var at: WallTime
    package var change: Change

    package init(_ name: String, at: WallTime, _ change: Change) {
        self.name = name
        self.at = at
        self.change = change
    }

    package enum Change: Equatable, Sendable {
        /// The id has a new producer, which has not begun a transaction.
        case initialized(ProducerIdentity, former: ProducerIdentity?, timeoutMilliseconds: Int32)
        /// These Raft groups become participants. The first such record begins the transaction.
        case joined([RaftGroupID])
        /// The commit or abort is decided. The markers carry `endedAs`, and the client continues as `producer`.
        /// - participants: includes those carried over from the previous transaction; nil at feature levels that do not carry over.
        case ending(
            commits: Bool, endedAs: ProducerIdentity, producer: ProducerIdentity, former: ProducerIdentity?, participants: [RaftGroupID]?)
        /// All participants have written their markers.
        case ended
        /// The id has expired.
        case forgotten
        /// An unclean election may have lost committed records. Fences the producers of all ids; the record's name is empty.
        case allFenced
    }

    /// The first byte of an encoded record. Never reuse a number.
    private enum Kind: UInt8 {
        case initialized = 1
        case joined = 2
        case ending = 3
        case ended = 4
        case forgotten = 5
        case allFenced = 6
    }

    /// Only version 2 has participants in ``Change/ending(commits:endedAs:producer:former:participants:)``.
    static let versions = FormatVersions(
        since: FeatureLevel.first, FeatureLevel.carriedParticipants.lowerBound, FeatureLevel.carriedParticipants.upperBound)

    private var kind: Kind {
        switch change {
        case .initialized: .initialized
        case .joined: .joined
        case .ending: .ending
        case .ended: .ended
        case .forgotten: .forgotten
        case .allFenced: .allFenced
        }
    }

    package func encode(into writer: inout EntryWriter) {
        writer.int(kind.rawValue)
        writer.int(UInt8(Self.versions.written(at: writer.featureLevel)))
        writer.text(name)
        writer.int(at.milliseconds)
        switch change {
        case .initialized(let producer, let former, let timeout):
            writer.producer(producer)
            writer.optionalProducer(former)
            writer.int(timeout)
        case .joined(let groups): writer.list(groups) { $0.int($1.rawValue) }
        case .ending(let commits, let endedAs, let producer, let former, let participants):
            writer.flag(commits)
            writer.producer(endedAs)
            writer.producer(producer)
            writer.optionalProducer(former)
            if Self.versions.written(at: writer.featureLevel) == 2 { writer.list(participants ?? []) { $0.int($1.rawValue) } }
        case .ended, .forgotten, .allFenced: break
        }
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let number = try reader.int(UInt8.self)
        guard let kind = Kind(rawValue: number) else {
            throw EntryCodingError(description: "a transaction record of kind \(number), which this version of Martlet does not know")
        }
        let version = try reader.version(Self.versions, "a transaction record")
        name = try reader.text()
        at = WallTime(milliseconds: try reader.int())
        switch kind {
        case .initialized:
            change = .initialized(try reader.producer(), former: try reader.optionalProducer(), timeoutMilliseconds: try reader.int())
        case .joined: change = .joined(try reader.groups())
        case .ending:
            change = .ending(
                commits: try reader.flag(), endedAs: try reader.producer(), producer: try reader.producer(),
                former: try reader.optionalProducer(), participants: version == 2 ? try reader.groups() : nil)
        case .ended: change = .ended
        case .forgotten: change = .forgotten
        case .allFenced: change = .allFenced
        }
    }
}

extension EntryWriter {
    mutating func producer(_ producer: ProducerIdentity) {
        int(producer.id)
        int(producer.epoch)
    }

    mutating func optionalProducer(_ producer: ProducerIdentity?) {
        flag(producer != nil)
        if let producer { self.producer(producer) }
    }
}

extension EntryReader {
    mutating func producer() throws(EntryCodingError) -> ProducerIdentity { ProducerIdentity(id: try int(), epoch: try int()) }
    mutating func optionalProducer() throws(EntryCodingError) -> ProducerIdentity? { try flag() ? try producer() : nil }

    mutating func groups() throws(EntryCodingError) -> [RaftGroupID] {
        try list { (reader: inout EntryReader) throws(EntryCodingError) in RaftGroupID(try reader.int()) }
    }

    /// Reads the version of what follows.
    @discardableResult
    mutating func version(_ versions: FormatVersions, _ what: String) throws(EntryCodingError) -> Int {
        let number = Int(try int(UInt8.self))
        guard let level = versions.level(of: number) else {
            throw EntryCodingError(description: "\(what) has version \(number): written by a newer Martlet; upgrade this node")
        }
        note(featureLevel: level)
        return number
    }
}

/// A producer id and its epoch. A later producer with the same transactional id fences this one by using a higher epoch (KIP-98).
package struct ProducerIdentity: Hashable, Sendable {
    package var id: Int64
    package var epoch: Int16

    package init(id: Int64, epoch: Int16) {
        self.id = id
        self.epoch = epoch
    }

    /// Whether the epochs are exhausted. `Int16.max` is never given to a producer: it is reserved for ending the last epoch's transaction.
    var isLast: Bool { epoch >= .max - 1 }
    /// The same id with the next epoch.
    var next: ProducerIdentity { ProducerIdentity(id: id, epoch: epoch == .max ? .max : epoch + 1) }
}
