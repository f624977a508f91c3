import Environment
import Gateway
import KafkaProtocol
import Storage

/// A topic and a partition number, which are the same on the source and here.
struct SourcePartition: Hashable, Comparable, CustomStringConvertible {
    var topic: String
    var index: Int32

    var description: String { "\(topic)-\(index)" }

    static func < (left: Self, right: Self) -> Bool { (left.topic, left.index) < (right.topic, right.index) }

    /// Groups values as requests list them. It keeps their order within a topic, and the order in which topics first appear.
    static func byTopic<Value>(_ values: [Value], key: (Value) -> SourcePartition) -> [(topic: String, values: [Value])] {
        var groups: [(topic: String, values: [Value])] = []
        var places: [String: Int] = [:]
        for value in values {
            let topic = key(value).topic
            let place = places[topic] ?? groups.count
            if place == groups.count {
                places[topic] = place
                groups.append((topic, []))
            }
            groups[place].values.append(value)
        }
        return groups
    }
}

/// The leader of a partition on the source.
struct SourceLeader: Equatable {
    var broker: Int32
    /// -1 if the source hides its epochs.
    var epoch: Int32
    var topicID: KafkaUUID
}

/// What the jobs of a ``MirrorLeader`` share: the log, the way to the source's leader, and the current trouble.
final class MirroredPartition {
    let key: SourcePartition
    let log: CopiedLog
    unowned let host: MirrorHost
    var order: MirrorOrder
    var directWrites: DirectWrites

    private(set) weak var link: SourceLink?
    /// nil until a lookup has found it, and after each failure.
    private(set) var source: SourceLeader?
    /// Rises whenever ``source`` changes. A job then starts again, and ignores the responses to its earlier requests.
    private(set) var attempt = 0
    private(set) var sourceEpochMax: Int32 = -1
    /// The highest end that the source has reported to this leader.
    private(set) var sourceEnd: Int64?
    private(set) var trouble: (text: String, since: Instant)?
    private(set) var isRecreated = false
    /// Only one change of the progress is in flight, so each builds on the committed one.
    private(set) var isLogging = false
    private(set) var pause: RetryPause
    /// The source's leader epoch, and the attempt, in which it last reported ``sourceEnd``.
    private var sourceEndOrigin: (epoch: Int32, attempt: Int) = (-1, 0)
    private var isLookingUp = false
    private var lookUpAt = Instant.origin
    private var alarm: Instant?

    init(_ key: SourcePartition, log: CopiedLog, order: MirrorOrder, host: MirrorHost) {
        self.key = key
        self.log = log
        self.order = order
        self.host = host
        pause = RetryPause(host.pacing.backOff)
        directWrites = DirectWrites(at: host.runtime.now, settleTime: host.pacing.settleTime)
    }

    var now: Instant { host.runtime.now }
    var wallTime: Int64 { host.runtime.environment.clock.wallTime.milliseconds }

    func report(_ level: LogLevel, _ text: String) {
        host.runtime.environment.log(level, "mirror \(order.link), partition \(key): \(text)")
    }

    /// Has the leader take its next step soon.
    func wake() { host.wake(log.group) }

    func wake(at deadline: Instant) {
        guard deadline < alarm ?? .distantFuture else { return }
        alarm = deadline
        _ = host.runtime.setTimer(at: deadline) { [weak self] in
            guard let self, alarm == deadline else { return }
            alarm = nil
            wake()
        }
    }

    func wakeAfterPause() { wake(at: now + host.pacing.backOff.lowerBound) }

    /// Proposes the progress. The leader is woken when that has succeeded, or is worth another try.
    func save(_ progress: MirrorProgress) {
        guard !isLogging else { return }
        do throws(StorageError) {
            try log.propose(progress) { [weak self] in
                self?.isLogging = false
                self?.wake()
            }
            isLogging = true
        } catch {
            wakeAfterPause()
        }
    }

    // MARK: - The source

    var isImported: Bool { link?.client.options.bootstrap.first?.importedNamespace != nil }

    func use(_ newLink: SourceLink?) {
        guard newLink !== link else { return }
        link = newLink
        isLookingUp = false
        lookUpAt = .origin
        change(to: nil)
    }

    func forgetSource() {
        directWrites = DirectWrites(at: now, settleTime: host.pacing.settleTime)
        sourceEnd = nil
        isRecreated = false
        change(to: nil)
    }

    /// Looks for the source's leader, unless it is known.
    func findSource() {
        guard source == nil, !isLookingUp else { return }
        guard let link else { return note("this node cannot connect to the source") }
        guard now >= lookUpAt else { return wake(at: lookUpAt) }
        lookUp(on: link)
    }

    /// A broker that is cut off from its cluster may go on responding to fetches, so only the metadata shows its successor.
    func refreshSource() { if source != nil, !isLookingUp, let link { lookUp(on: link) } }

    private func lookUp(on link: SourceLink) {
        isLookingUp = true
        link.lookUp(self)
    }

    func finishLookup(_ result: Result<SourceLeader, SourceFailure>) {
        isLookingUp = false
        switch result {
        case .failure(let failure): if source == nil { fail(failure.description) }
        case .success(let leader):
            isRecreated = leader.topicID != order.sourceTopicID && leader.topicID != .zero && order.sourceTopicID != .zero
            if isRecreated { return fail(MirrorStopCause.recreatedTopic.encoded(detail: ", where it now has id \(leader.topicID)")) }
            guard leader != source, leader.epoch >= source?.epoch ?? -1 else { return }
            sourceEpochMax = max(sourceEpochMax, leader.epoch)
            change(to: leader)
        }
    }

    func noteSourceEnd(_ end: Int64) { if end >= sourceEnd ?? 0 { replaceSourceEnd(with: end) } }

    /// Whether ``sourceEnd`` is from an earlier leader or process of the source, and the current one has not reached it.
    var isSourceEndInDoubt: Bool { sourceEnd != nil && (source?.epoch ?? -1, attempt) > sourceEndOrigin }

    func replaceSourceEnd(with end: Int64) {
        sourceEnd = end
        sourceEndOrigin = (sourceEpochMax, attempt)
    }

    /// Starts again from the lookup, after a pause.
    func fail(_ text: String) {
        note(text)
        if now >= lookUpAt { lookUpAt = now + pause.failed() }
        change(to: nil)
    }

    func note(_ text: String) { trouble = (text, trouble?.since ?? now) }

    func succeed() {
        trouble = nil
        pause.reset()
    }

    private func change(to leader: SourceLeader?) {
        source = leader
        attempt += 1
        wake()
    }

    /// Asks the source's leader for an offset. `done` is called only if that succeeds within the current attempt.
    func query(_ kind: OffsetQueries.Kind, done: @escaping (EpochEnd) -> Void) {
        guard let source else { return }
        link?.broker(source.broker)?.queries.add(kind, of: key, leaderEpoch: source.epoch) { [weak self, attempt] result in
            guard let self, self.attempt == attempt else { return }
            switch result {
            case .success(let found): done(found)
            case .failure(let failure): fail(failure.description)
            }
            wake()
        }
    }
}

extension SourceFailure {
    /// - Parameter code: nil if the response omits the partition.
    init(_ code: ErrorCode?, to api: ApiKey) {
        switch code {
        case nil: self.init(.invalidResponse, "the source's response to \(api) omits the partition")
        case .topicAuthorizationFailed?: self.init(.denied, "the source denies \(api) on this topic to the link's user")
        case .unknownTopicOrPartition?, .unknownTopicId?: self.init(.unreachable, "the source does not have the partition")
        case let code?: self.init(.unreachable, "the source responded to \(api) with \(code)")
        }
    }
}
