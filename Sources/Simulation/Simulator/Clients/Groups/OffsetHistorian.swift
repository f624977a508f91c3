import Environment
import KafkaMessages
import KafkaProtocol

/// Resets and deletes the offsets of a group of its own, one operation at a time, and checks the group's offset history:
/// - The history has every acknowledged reset and deletion, up to its limit, in order, with the offsets from before and after.
/// - Each sample has the offsets that the group had at its place in the history.
/// - The numbers of events and samples stay within their limits.
///
/// If the result of a change is unknown, it switches to a new group.
final class OffsetHistorian: SimulatedClient {
    /// An event, with the kind's number on the wire. -1 stands for no offset.
    private struct Event: Equatable, CustomStringConvertible {
        var kind: Int8
        var old: Int64
        var new: Int64

        var description: String { "kind \(kind) from \(old) to \(new)" }
    }

    private let index: Int
    private var random: SeededRandom
    private let links: GroupLinks
    private let place: PartitionPlace
    private let limits: GroupLimits
    private var events: [Event] = []
    /// Whether the history has shown the group's first event. Until then, the cluster may lack the feature level.
    private var isAnchored = false
    private var names = 1
    private var operationsLeft: Int
    private var isRequesting = false
    private var finishing = false

    private var offset: Int64 { events.last?.new ?? -1 }

    /// Small limits, so that samples are taken and entries are dropped within seconds.
    static func adjust(_ limits: inout GroupLimits) {
        limits.historyInterval = .milliseconds(300)
        limits.historySamplesMax = 3
        limits.historyEventsMax = 6
    }

    init(index: Int, world: SimulatedWorld, random: SeededRandom) {
        self.index = index
        self.random = random
        place = world.places[0]
        limits = world.profile.limits.groups
        operationsLeft = world.profile.traffic.groups.operationsMax
        links = GroupLinks(
            client: index, name: "adminclient-\(index)", group: "history-\(index)-1", nodes: world.profile.nodes, random: self.random.fork()
        )
    }

    var isIdle: Bool { !isRequesting }
    var answers: Int { links.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { links.link(connection) }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...150_000_000, using: &random)) }
        links.step(world, mayHangUp: !finishing)
        guard !isRequesting, !finishing, operationsLeft > 0, let link = links.toCoordinator(world) else { return }
        defer { link.flush(world) }
        operationsLeft -= 1
        if events.isEmpty { return reset(link, world) }
        switch isAnchored ? Int.random(in: 0..<10, using: &random) : 9 {
        case 0...1: reset(link, world)
        case 2 where offset >= 0: deleteGroup(link, world)
        case 3 where offset >= 0: deleteOffset(link, world)
        default: read(link, world)
        }
    }

    private func failure(_ text: String) -> SimulationFailure {
        SimulationFailure(.safety, "the offset history of group \(links.group): \(text)")
    }

    private func abandon() {
        names += 1
        links.group = "history-\(index)-\(names)"
        events = []
        isAnchored = false
    }

    // MARK: - Changes

    private func change<Message: RequestMessage>(
        _ request: Message, _ versions: ClosedRange<Int16>, causing event: Event, _ link: ClientLink, _ world: SimulatedWorld,
        code: @escaping (Message.Response) -> ErrorCode?
    ) {
        isRequesting = true
        let direct = links.electionAsCoordinator(of: link, world)
        link.ask(request, versions, world) { [unowned self] (response, world) throws(SimulationFailure) in
            isRequesting = false
            let code = response.map { code($0) ?? .unknownServerError } ?? .requestTimedOut
            // A relay may have repeated the request. The repetition of a deletion finds no group, and an earlier attempt may yet arrive.
            let isRelayed = direct == nil || direct != links.electionAsCoordinator(of: link, world)
            if isRelayed, code == .none || code == .groupIdNotFound && event.new < 0 { return abandon() }
            if code == .none { return events.append(event) }
            guard code.isOfCoordinator || code == .unknownTopicOrPartition else { throw failure("\(Message.apiKey) gets \(code)") }
            links.forgetCoordinator()
            abandon()
        }
    }

    private func reset(_ link: ClientLink, _ world: SimulatedWorld) {
        // Any offset but the current one, since a commit that changes nothing is no event.
        let new = (offset + Int64.random(in: 1..<1000, using: &random)) % 1000
        var partition = OffsetCommitRequest.OffsetCommitRequestPartition()
        partition.partitionIndex = place.partition
        partition.committedOffset = new
        var request = OffsetCommitRequest()
        request.groupId = links.group
        request.topics = [.init(name: place.topic, partitions: [partition])]
        change(request, 0...9, causing: Event(kind: 1, old: offset, new: new), link, world) { $0.topics.first?.partitions.first?.errorCode }
    }

    private func deleteOffset(_ link: ClientLink, _ world: SimulatedWorld) {
        let partition = OffsetDeleteRequest.OffsetDeleteRequestPartition.with { $0.partitionIndex = place.partition }
        var request = OffsetDeleteRequest()
        request.groupId = links.group
        request.topics = [.init(name: place.topic, partitions: [partition])]
        change(request, 0...0, causing: Event(kind: 4, old: offset, new: -1), link, world) {
            $0.errorCode == .none ? $0.topics.first?.partitions.first?.errorCode : $0.errorCode
        }
    }

    private func deleteGroup(_ link: ClientLink, _ world: SimulatedWorld) {
        let request = DeleteGroupsRequest.with { $0.groupsNames = [links.group] }
        change(request, 0...2, causing: Event(kind: 5, old: offset, new: -1), link, world) { $0.results.first?.errorCode }
    }

    // MARK: - Checks

    private func read(_ link: ClientLink, _ world: SimulatedWorld) {
        var group = OffsetFetchRequest.OffsetFetchRequestGroup()
        group.groupId = links.group
        group.includeHistory = true
        isRequesting = true
        link.ask(OffsetFetchRequest.with { $0.groups = [group] }, 8...10, world) {
            [unowned self] (response, world) throws(SimulationFailure) in
            isRequesting = false
            guard let group = response?.groups.first, !group.errorCode.isOfCoordinator else { return links.forgetCoordinator() }
            guard group.errorCode == .none else { throw failure("reading it gets \(group.errorCode)") }
            guard isAnchored || group.history.contains(where: { $0.kind > 0 }) else { return abandon() }
            isAnchored = true
            try check(group.history, world)
        }
    }

    private func check(_ history: [OffsetFetchResponse.HistoryEntry], _ world: SimulatedWorld) throws(SimulationFailure) {
        var found: [Event] = []
        var samples = 0
        // The last entry has the current offsets, and is checked like a sample.
        for entry in history {
            let row = entry.topics.first?.partitions.first
            let committed = row?.committedOffset ?? -1
            if entry.kind > 0 {
                found.append(Event(kind: entry.kind, old: committed, new: row?.newOffset ?? -1))
            } else if let last = found.last, last.new != committed {
                throw failure("entry \(entry.id) has the offset \(committed) after \(last)")
            }
            if entry.kind == 0 { samples += 1 }
        }
        let expected = Array(events.suffix(limits.historyEventsMax))
        guard found == expected else { throw failure("it has \(found) instead of \(expected)") }
        guard samples <= limits.historySamplesMax else { throw failure("it has \(samples) samples") }
        if samples > 0, found.count > 1 { world.saw(.offsetHistoryRead) }
    }
}
