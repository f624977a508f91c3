import Coordination
import Environment
import KafkaProtocol

// The encoding of streams groups, in records and in the image.

extension StreamsChange {
    /// The first byte. Never reuse a number.
    private enum Kind: UInt8 {
        case begun = 1
        case member = 2
        case progress = 3
        case removed = 4
        case epoch = 5
        case inputs = 6
        case target = 7
        case settled = 8
        case shutdown = 9
        case away = 10
        case replaced = 11
    }

    func write(to packed: inout PackedWriter) {
        switch self {
        case .begun(let topology, let time):
            packed.byte(Kind.begun.rawValue)
            topology.write(to: &packed)
            packed.signed(time.milliseconds)
        case .member(let id, let info):
            packed.byte(Kind.member.rawValue)
            packed.text(id)
            info.write(to: &packed)
        case .progress(let id, let progress):
            packed.byte(Kind.progress.rawValue)
            packed.text(id)
            progress.write(to: &packed)
        case .removed(let id, let time):
            packed.byte(Kind.removed.rawValue)
            packed.text(id)
            packed.signed(time.milliseconds)
        case .epoch(let epoch):
            packed.byte(Kind.epoch.rawValue)
            packed.signed(Int64(epoch))
        case .inputs(let inputs, let version):
            packed.byte(Kind.inputs.rawValue)
            inputs.write(to: &packed)
            packed.unsigned(version)
        case .target(let changes, let fact):
            packed.byte(Kind.target.rawValue)
            changes.write(to: &packed)
            packed.fact(fact)
        case .settled(let milliseconds, let member):
            packed.byte(Kind.settled.rawValue)
            packed.signed(milliseconds)
            packed.text(member)
        case .shutdown(let member):
            packed.byte(Kind.shutdown.rawValue)
            packed.text(member)
        case .away(let member):
            packed.byte(Kind.away.rawValue)
            packed.text(member)
        case .replaced(let member, let successor):
            packed.byte(Kind.replaced.rawValue)
            packed.text(member)
            packed.text(successor)
        }
    }

    init(from packed: inout PackedReader) throws(EntryCodingError) {
        let number = try packed.byte()
        switch Kind(rawValue: number) {
        case .begun: self = .begun(try StreamsTopology(from: &packed), at: WallTime(milliseconds: try packed.signed()))
        case .member: self = .member(try packed.text(), try StreamsMemberInfo(from: &packed))
        case .progress: self = .progress(member: try packed.text(), try Reconciliation<StreamsTask>(from: &packed))
        case .removed: self = .removed(try packed.text(), at: WallTime(milliseconds: try packed.signed()))
        case .epoch: self = .epoch(try packed.int32())
        case .inputs: self = .inputs(try StreamsInputs(from: &packed), metadataVersion: try packed.unsigned())
        case .target: self = .target(try [MemberTarget](from: &packed), try packed.fact())
        case .settled: self = .settled(milliseconds: try packed.signed(), lastMember: try packed.text())
        case .shutdown: self = .shutdown(member: try packed.text())
        case .away: self = .away(member: try packed.text())
        case .replaced: self = .replaced(member: try packed.text(), by: try packed.text())
        case nil:
            throw EntryCodingError(description: "a streams group record of kind \(number), which this version of Martlet does not know")
        }
    }
}

extension StreamsMembership {
    func write(to packed: inout PackedWriter) {
        topology.write(to: &packed)
        inputs.write(to: &packed)
        packed.unsigned(metadataVersion)
        packed.optionalNumber(emptySince?.milliseconds)
        packed.signed(Int64(epoch))
        packed.signed(Int64(assignmentEpoch))
        packed.count(members.count)
        for (id, member) in members.inOrder {
            packed.text(id)
            member.info.write(to: &packed)
            member.progress.write(to: &packed)
            member.target.write(to: &packed)
            if packed.version >= 8, member.info.instanceID != nil { packed.flag(member.isAway) }
        }
        packed.signed(Int64(endpointEpoch))
        packed.optionalText(shutdownRequester)
        stored.write(to: &packed)
        packed.count(history.count)
        for fact in history { packed.fact(fact) }
    }

    init(from packed: inout PackedReader) throws(EntryCodingError) {
        self.init(
            try StreamsTopology(from: &packed), inputs: try StreamsInputs(from: &packed), metadataVersion: try packed.unsigned(),
            emptySince: try packed.optionalNumber().map { WallTime(milliseconds: $0) })
        epoch = try packed.int32()
        assignmentEpoch = try packed.int32()
        var previous: Name?
        for _ in 0..<(try packed.count(elementBytes: 8)) {
            let id = try packed.text()
            try inOrder(previous, Name(id))
            previous = Name(id)
            let info = try StreamsMemberInfo(from: &packed)
            var member = StreamsMember(
                info: info, progress: try Reconciliation<StreamsTask>(from: &packed), target: try StreamsTask.sorted(from: &packed))
            if info.instanceID != nil { member.isAway = try packed.flag() }
            set(member, as: id)
        }
        endpointEpoch = try packed.int32()
        shutdownRequester = try packed.optionalText()
        stored = try [StoredTasks](from: &packed)
        for _ in 0..<(try packed.count()) { history.append(try packed.fact()) }
    }
}

/// A part of a streams group that has an encoding of its own.
private protocol PackedPart {
    func write(to packed: inout PackedWriter)
    init(from packed: inout PackedReader) throws(EntryCodingError)
}

extension Array: PackedPart where Element: PackedPart {
    fileprivate func write(to packed: inout PackedWriter) {
        packed.count(count)
        for element in self { element.write(to: &packed) }
    }

    fileprivate init(from packed: inout PackedReader) throws(EntryCodingError) {
        self.init()
        for _ in 0..<(try packed.count()) { append(try Element(from: &packed)) }
    }
}

/// A topic's name.
extension String: PackedPart {
    fileprivate func write(to packed: inout PackedWriter) { packed.text(self) }
    fileprivate init(from packed: inout PackedReader) throws(EntryCodingError) { self = try packed.commonText() }
}

extension Int32: PackedPart {
    fileprivate func write(to packed: inout PackedWriter) { packed.signed(Int64(self)) }
    fileprivate init(from packed: inout PackedReader) throws(EntryCodingError) { self = try packed.int32() }
}

private func narrowed<Number: BinaryInteger>(_ number: Int64) throws(EntryCodingError) -> Number {
    guard let value = Number(exactly: number) else { throw EntryCodingError(description: "a number exceeds its range") }
    return value
}

// MARK: - Topologies

extension StreamsTopology: PackedPart {
    fileprivate func write(to packed: inout PackedWriter) {
        packed.signed(Int64(epoch))
        subtopologies.write(to: &packed)
    }

    fileprivate init(from packed: inout PackedReader) throws(EntryCodingError) {
        self.init(epoch: try packed.int32(), subtopologies: try [Subtopology](from: &packed))
    }
}

extension StreamsTopology.Subtopology: PackedPart {
    fileprivate func write(to packed: inout PackedWriter) {
        packed.text(id)
        sources.write(to: &packed)
        repartitionSources.write(to: &packed)
        repartitionSinks.write(to: &packed)
        changelogs.write(to: &packed)
        copartitionGroups.write(to: &packed)
    }

    fileprivate init(from packed: inout PackedReader) throws(EntryCodingError) {
        id = try packed.text()
        sources = try [String](from: &packed)
        repartitionSources = try [StreamsTopology.InternalTopic](from: &packed)
        repartitionSinks = try [String](from: &packed)
        changelogs = try [StreamsTopology.InternalTopic](from: &packed)
        copartitionGroups = try [[Int32]](from: &packed)
    }
}

extension StreamsTopology.InternalTopic: PackedPart {
    fileprivate func write(to packed: inout PackedWriter) {
        packed.text(name)
        packed.signed(Int64(partitions))
        packed.signed(Int64(replicationFactor))
        configs.write(to: &packed)
    }

    fileprivate init(from packed: inout PackedReader) throws(EntryCodingError) {
        name = try packed.text()
        partitions = try packed.int32()
        replicationFactor = try narrowed(packed.signed())
        configs = try [StreamsTopology.Property](from: &packed)
    }
}

extension StreamsTopology.Property: PackedPart {
    fileprivate func write(to packed: inout PackedWriter) {
        packed.text(key)
        packed.text(value)
    }

    fileprivate init(from packed: inout PackedReader) throws(EntryCodingError) {
        self.init(key: try packed.commonText(), value: try packed.text())
    }
}

extension StreamsInputs: PackedPart {
    fileprivate func write(to packed: inout PackedWriter) {
        partitionCounts.write(to: &packed)
        packed.signed(Int64(standbys))
    }

    fileprivate init(from packed: inout PackedReader) throws(EntryCodingError) {
        self.init(partitionCounts: try [Int32](from: &packed), standbys: try packed.int32())
    }
}

// MARK: - Members and tasks

extension StreamsMemberInfo: PackedPart {
    fileprivate func write(to packed: inout PackedWriter) {
        packed.text(processID)
        packed.optionalText(rackID)
        packed.text(clientID)
        packed.text(clientHost)
        packed.signed(Int64(rebalanceTimeoutMilliseconds))
        packed.signed(Int64(topologyEpoch))
        tags.write(to: &packed)
        packed.optionalText(endpoint?.host)
        if let port = endpoint?.port { packed.signed(Int64(port)) }
        if packed.version >= 8 { packed.optionalText(instanceID) }
    }

    fileprivate init(from packed: inout PackedReader) throws(EntryCodingError) {
        self.init(
            processID: try packed.commonText(), rackID: try packed.optionalText(), clientID: try packed.text(),
            clientHost: try packed.commonText(), rebalanceTimeoutMilliseconds: try packed.int32(), topologyEpoch: try packed.int32(),
            tags: try [StreamsTopology.Property](from: &packed))
        if let host = try packed.optionalText() { endpoint = Endpoint(host: host, port: try narrowed(packed.signed())) }
        if packed.version >= 8 { instanceID = try packed.optionalText() }
    }
}

extension StreamsTask: PackedPart {
    fileprivate func write(to packed: inout PackedWriter) {
        packed.signed(Int64(subtopology))
        packed.signed(Int64(partition))
        packed.flag(isStandby)
    }

    fileprivate init(from packed: inout PackedReader) throws(EntryCodingError) {
        self.init(subtopology: try packed.int32(), partition: try packed.int32(), isStandby: try packed.flag())
    }

    /// Reads a list, and checks its order.
    fileprivate static func sorted(from packed: inout PackedReader) throws(EntryCodingError) -> [Self] {
        let tasks = try [Self](from: &packed)
        for (previous, task) in zip(tasks, tasks.dropFirst()) { try inOrder(previous, task) }
        return tasks
    }
}

extension Reconciliation<StreamsTask>: PackedPart {
    fileprivate func write(to packed: inout PackedWriter) {
        packed.signed(Int64(epoch))
        packed.signed(Int64(previousEpoch))
        for holdings in [assigned, revoking] {
            holdings.map(\.item).write(to: &packed)
            for holding in holdings { packed.signed(Int64(holding.since)) }
        }
    }

    fileprivate init(from packed: inout PackedReader) throws(EntryCodingError) {
        self.init(
            epoch: try packed.int32(), previousEpoch: try packed.int32(), assigned: try Self.holdings(from: &packed),
            revoking: try Self.holdings(from: &packed))
    }

    private static func holdings(from packed: inout PackedReader) throws(EntryCodingError) -> [Holding] {
        var holdings: [Holding] = []
        for task in try StreamsTask.sorted(from: &packed) { holdings.append(Holding(item: task, since: try packed.int32())) }
        return holdings
    }
}

extension StreamsChange.MemberTarget: PackedPart {
    fileprivate func write(to packed: inout PackedWriter) {
        packed.text(member)
        tasks.write(to: &packed)
    }

    fileprivate init(from packed: inout PackedReader) throws(EntryCodingError) {
        self.init(member: try packed.text(), tasks: try StreamsTask.sorted(from: &packed))
    }
}

extension StreamsMembership.StoredTasks: PackedPart {
    fileprivate func write(to packed: inout PackedWriter) {
        packed.text(process)
        tasks.write(to: &packed)
        packed.flag(isBack)
    }

    fileprivate init(from packed: inout PackedReader) throws(EntryCodingError) {
        self.init(process: try packed.text(), tasks: try StreamsTask.sorted(from: &packed), isBack: try packed.flag())
    }
}
