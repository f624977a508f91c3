import ClusterMetadata
import Environment
import Gateway
import GroupCoordinator
import HashTreeCollections
import KafkaProtocol
import Mirror
import PeerCalls

/// Notices consumers that commit on the source without being members. Nothing else shows that they run.
struct CommitWatch {
    /// An application that commits only with its checkpoints counts as stopped after at least this many quiet periods.
    static let checkpointQuietPeriods = 10

    private(set) var last: SourceGroup
    /// Since when the offsets are known to be unchanged.
    private(set) var since: Instant
    /// Whether the last change was made without members.
    private(set) var hasSeenCommit = false
    /// The topics of its latest members. A group without members has no subscription.
    private(set) var subscription: [String]
    /// It outlasts the group, which the source deletes soon after its last member if it has no offsets.
    private(set) var hidesTopics: Bool
    /// The longest time that it has waited before a commit without members.
    private var longestPause = Duration.zero

    init(_ group: SourceGroup, at now: Instant) {
        last = group
        since = now
        subscription = group.subscription
        hidesTopics = group.hidesTopics
    }

    mutating func observe(_ group: SourceGroup, at now: Instant) {
        // Offsets that only disappear have expired.
        if group.offsets.contains(where: { last.offsets[$0.key] != $0.value }) {
            let hadMembers = last.isRunning || group.isRunning || last.hasProtocol != group.hasProtocol
            longestPause = hadMembers ? .zero : max(longestPause, now - since)
            since = now
            hasSeenCommit = !hadMembers
        }
        if !group.subscription.isEmpty || group.kind == nil { subscription = group.subscription }
        if group.hasProtocol { hidesTopics = group.hidesTopics }
        last = group
    }

    /// Corrects the start offsets that the source has reported. That is no commit.
    mutating func correct(by positions: SourceQueue.Positions) {
        for (key, position) in positions { if let start = position.start { last.offsets[key] = CopiedOffset(start) } }
    }

    /// How long it must commit nothing before a promotion may cut it off. Flink commits only with its checkpoints. The upper bound keeps
    /// one reset of an idle group's offsets from counting for days.
    func patience(quiet: Duration) -> Duration {
        let shortest: Duration = quiet * Self.checkpointQuietPeriods
        let longest: Duration = quiet * 300
        let learned: Duration = longestPause * 3
        return min(max(shortest, learned), longest)
    }
}

/// What is known of one group on both sides of a link.
struct GroupFacts {
    var name: String
    var link: MirrorLink
    var image: MetadataImage
    var catalog: SourceCatalog
    var watch: CommitWatch
    /// When the source was asked.
    var now: Instant
    var quiet: Duration
    var existsLocally = false
    var hasLocalMembers = false
    /// Whether something has recently committed here without being a member.
    var commitsLocally = false
    var local: CopiedOffsets = [:]
    /// The local offsets that are stored again although they are unchanged.
    var renewed: Set<GroupPartition> = []
    /// The source's ends of ``copiedStateTopics``. Only an arrival reads them.
    var stateEnds = SourceEnds.Offsets()
    /// Empty unless it is a share group that has stopped on the source.
    var queuePositions = SourceQueue.Positions()
    /// The values of its settings on the source; nil if they were not read.
    var settings: [String: String]?
    /// Why its settings here differ from those on the source.
    var settingsProblem: String?

    var source: SourceGroup { watch.last }

    func topic(_ name: String) -> LinkedTopic? {
        guard let record = image.topics[name], image.mirrors[record.id]?.link == link.name else { return nil }
        return LinkedTopic(record.id, in: image)
    }

    /// The topics that the group would lack here. Offsets outlast a subscription, so they count only if that is unknown. The operator
    /// can exclude a topic that the group reads with any expression, but one that seems to hold its state only by its full name.
    var unmirroredTopics: [String] {
        var read: [String] = watch.subscription.isEmpty ? source.offsets.keys.map(\.topic) : watch.subscription
        let deadLetters = ShareDeliveryConfigs.deadLetterTopic.value(in: settings ?? image.groupConfigs[name] ?? [:])
        if source.kind == .share, catalog.contains(deadLetters) { read.append(deadLetters) }
        var missing = Set(read).filter { !catalog.isInternal($0) && !catalog.isPresent($0, in: image) }.sorted()
        if !missing.isEmpty { missing = LinkFilter(notExcludedBy: link).select(missing) }
        let state: [String] = catalog.stateTopics(of: name).filter {
            !catalog.isPresent($0, in: image) && !TopicsOption.names($0, in: link.settings.excludedTopics)
        }
        return Set(missing).union(state).sorted()
    }

    /// Its internal topics of Kafka Streams that still follow the source.
    var copiedStateTopics: [String] {
        catalog.stateTopics(of: name).filter { isHeld($0) && topic($0)?.state.phase.followsSource == true }
    }

    /// A worker of Kafka Connect creates the topics that it lacks before it joins, and would run its connectors without their offsets.
    var shadowedTopics: [String] {
        catalog.shadowedTopics(of: link, mirrors: LinkedTopic.all(of: link.name, in: image), in: image)
    }

    /// Whether the source's offsets count for this topic.
    func isHeld(_ name: String) -> Bool {
        image.topics[name].flatMap { image.mirrors.link(holding: self.name, in: $0.id) }?.name == link.name
    }

    func raftGroup(_ key: GroupPartition) -> RaftGroupID? { image.partition(key.topic, key.partition)?.group }

    /// The partitions whose progress a ``GroupPlan`` needs.
    func partitionsToCheck(isArrival: Bool) -> [RaftGroupID] {
        let incoming = source.offsets.filter { isHeld($0.key.topic) && needsCheck($0.key, isArrival: isArrival) }.map(\.key)
        let outgoing = link.isReverting ? local.keys.filter { topic($0.topic)?.state.phase == .writingBack } : []
        return (incoming + outgoing).compactMap(raftGroup) + stateEnds.keys.compactMap(raftGroup)
    }

    func needsCheck(_ key: GroupPartition, isArrival: Bool) -> Bool {
        isArrival || local[key] != source.offsets[key] || renewed.contains(key)
    }
}

/// Decides which offsets of a group are copied, in which direction, and whether the group may start here.
struct GroupPlan {
    private(set) var imports: CopiedOffsets = [:]
    private(set) var exports: CopiedOffsets = [:]
    /// Why the group may not start here once ``imports`` are stored; nil if it may.
    private(set) var obstacle: String?
    /// Whether the group belongs to the source again once ``exports`` are committed.
    private(set) var returns = false
    /// Whether ``obstacle`` is a share group's delivery state.
    private(set) var isQueueInexact = false
    private(set) var status = LinkGroupStatus()
    private let facts: GroupFacts

    init(_ facts: GroupFacts, progress: LinkProgress, isArrival: Bool) {
        self.facts = facts
        let source = facts.source
        let names = Set(source.offsets.keys.map(\.topic) + source.subscription + facts.local.keys.map(\.topic)).union(source.shareTopics)
        status.name = facts.name
        status.sourceMembers = Array(source.members.prefix(20))
        status.topics = names.filter { facts.topic($0) != nil }.sorted()
        if !status.topics.isEmpty { status.unmirroredTopics = Array(facts.unmirroredTopics.prefix(20)) }
        if facts.watch.hidesTopics { status.unmirroredTopics = Array(facts.shadowedTopics.prefix(20)) }
        for (key, value) in Self.inOrder(source.offsets) where facts.isHeld(key.topic) && facts.needsCheck(key, isArrival: isArrival) {
            planImport(value, to: key, facts.raftGroup(key).flatMap { progress[$0] })
        }
        obstacle = obstacle ?? uncopiedState(progress)
        let place = facts.image.mirrors.ledger(of: facts.link.name).groups[Name(facts.name)]
        let hasMoved = place != nil && place != .remaining
        if !hasMoved, !status.unmirroredTopics.isEmpty {
            obstacle = "it also uses topics that are not mirrored: \(Phrase.list(status.unmirroredTopics))"
        }
        obstacle = activity ?? obstacle
        if !facts.link.isReverting, let doubt = queueDoubt {
            obstacle = obstacle.map { "\($0), and \(doubt)" } ?? doubt
            isQueueInexact = true
        }
        status.state = source.isRunning || isCommitting ? .onSource : .idle
        status.detail = obstacle ?? ""
        if hasMoved {
            judgeMoved()
        } else if facts.hasLocalMembers, !status.topics.contains(where: facts.isHeld) {
            status.state = source.isRunning ? .onBothSides : .moved
            status.detail = ""
        } else if mayCommitAgain {
            let patience = facts.watch.patience(quiet: facts.quiet).milliseconds / 1000
            status.state = .onSource
            status.detail = "it commits without members, and counts as stopped after \(patience) s without a commit"
        }
        if facts.link.isReverting { planReturn(progress) } else if !hasMoved { judgeSettings() }
        invariant(obstacle != nil || !source.isRunning, "a group that runs on the source must not start here")
        invariant(exports.keys.allSatisfy { imports[$0] == nil }, "an offset must be copied in one direction only")
    }

    private static func inOrder(_ offsets: CopiedOffsets) -> [(key: GroupPartition, value: CopiedOffset)] {
        offsets.sorted { ($0.key.topic, $0.key.partition) < ($1.key.topic, $1.key.partition) }
    }

    private var isQuiet: Bool { facts.now - facts.watch.since >= facts.quiet }
    private var isCommitting: Bool { facts.watch.hasSeenCommit && !isQuiet }

    /// Whether a consumer that commits rarely may still run on the source. It does not keep the group from moving, which ends the doubt.
    private var mayCommitAgain: Bool {
        let source = facts.source
        let watch = facts.watch
        guard !facts.link.isReverting, !source.isRunning, watch.hasSeenCommit || !source.hasProtocol else { return false }
        return facts.now - watch.since < watch.patience(quiet: facts.quiet)
            && source.offsets.keys.contains { facts.isHeld($0.topic) && facts.topic($0.topic)?.state.phase.followsSource == true }
    }

    private var queueDoubt: String? {
        facts.queuePositions.compactMap { key, position in position.doubt?.text(in: "\(key.topic)-\(key.partition)") }.min()
    }

    private func uncopiedState(_ progress: LinkProgress) -> String? {
        for (key, end) in facts.stateEnds.sorted(by: { ($0.key.topic, $0.key.partition) < ($1.key.topic, $1.key.partition) }) {
            let place = "\(key.topic)-\(key.partition)"
            guard let report = facts.raftGroup(key).flatMap({ progress[$0] }), let state = facts.topic(key.topic)?.state,
                report.stage != .starting, report.stage != .stopped, report.serial >= state.mirroredSince
            else { return "\(place) is not being copied" }
            if report.end < end { return "its state in \(place) is copied up to offset \(report.end) of \(end)" }
        }
        return nil
    }

    /// Why the source's offsets may still change.
    private var activity: String? {
        let source = facts.source
        if source.isRunning {
            return source.members.isEmpty
                ? "it is rebalancing on the source"
                : "it has \(Phrase.count(source.members.count, "member")) on the source: \(Phrase.list(source.members))"
        }
        if let key = source.unsettled.first(where: { facts.isHeld($0.topic) }) {
            return "its offset in \(key.topic)-\(key.partition) is not stable on the source, usually because of an open transaction"
        }
        guard !isQuiet, isCommitting || !source.hasProtocol, source.offsets.keys.contains(where: { facts.isHeld($0.topic) }) else {
            return nil
        }
        return "it commits on the source without members, and counts as stopped after \(facts.quiet.milliseconds) ms without a commit"
    }

    private mutating func planImport(_ value: CopiedOffset, to key: GroupPartition, _ report: PartitionProgress?) {
        guard let state = facts.topic(key.topic)?.state else { return }
        let place = "\(key.topic)-\(key.partition)"
        let current = facts.local[key]
        var value = value
        if state.phase.followsSource {
            guard let report, report.stage != .starting, report.stage != .stopped, report.serial >= state.mirroredSince else {
                obstacle = obstacle ?? "\(place) is not being copied"
                return
            }
            // The source itself may lack the offset, since a client can commit any number.
            let hasAll = facts.now - facts.watch.since >= facts.quiet * 5 && report.lag == 0 && report.trouble == nil
            if value.offset > report.end, !hasAll {
                obstacle = obstacle ?? "\(place) is copied up to offset \(report.end), and the group is at \(value.offset)"
                // The report may be older than the one with which the current offset was stored.
                value.offset = max(report.end, min(current?.offset ?? 0, value.offset))
            }
        } else if facts.raftGroup(key) == nil {
            return
        } else if !state.isReversed {
            guard let end = report?.writtenBackOffset ?? report?.promotionOffset else {
                obstacle = obstacle ?? "\(place) has not completed its promotion"
                return
            }
            // Past that offset the clusters have different records.
            value.offset = min(value.offset, end)
        }
        // The group may have read the topic here before it was held for another one.
        if state.groupRule == .remaining, let current, current.offset > value.offset { return }
        if value != current || facts.renewed.contains(key) { imports[key] = value }
    }

    /// Names what the group's clients would find different here. Its offsets are copied all the same.
    private mutating func judgeSettings() {
        // A promotion has accepted the difference.
        let isPromoted =
            status.topics.isEmpty ? !facts.link.addsTopics : status.topics.allSatisfy { facts.topic($0)?.state.phase.isPromoted == true }
        guard !isPromoted, let problem = facts.settingsProblem else { return }
        obstacle = obstacle.map { "\(problem), and \($0)" } ?? problem
        status.detail = obstacle ?? problem
        status.hasFailed = true
    }

    private mutating func judgeMoved() {
        let topics = status.topics.compactMap(facts.topic)
        // A link in the other direction, or going back, writes this cluster's offsets to the source. Those are never ahead.
        let isEchoed = facts.link.isReverting || topics.contains { $0.state.mirroredSince > 1 || $0.state.isReversed }
        let isAhead = facts.source.offsets.contains { key, value in facts.local[key].map { value.offset > $0.offset } ?? false }
        status.state = .moved
        status.detail = ""
        guard facts.source.isRunning || (isCommitting && (isAhead || !isEchoed)) else { return }
        let runsHere = facts.hasLocalMembers || facts.commitsLocally
        status.state = runsHere ? .onBothSides : .onSource
        // After a promotion, a consumer on the source is a forgotten one, and must not take the group back.
        let followsSource = !topics.isEmpty && topics.allSatisfy { $0.state.phase.followsSource }
        returns = !runsHere && (facts.source.hidesTopics ? facts.link.addsTopics : followsSource)
    }

    private mutating func planReturn(_ progress: LinkProgress) {
        obstacle = "the link is going back to the source"
        guard status.state == .moved || status.state == .idle else { return }
        var reason = facts.hasLocalMembers ? "it has members here" : facts.commitsLocally ? "it has recently committed here" : nil
        var hasOwnOffsets = false
        for (key, var value) in Self.inOrder(facts.local) where !facts.isHeld(key.topic) {
            guard let phase = facts.topic(key.topic)?.state.phase, phase.followsSource || phase == .writingBack else { continue }
            hasOwnOffsets = true
            if phase == .writingBack {
                let end = facts.raftGroup(key).flatMap { progress[$0] }.flatMap { $0.writtenBackOffset ?? $0.promotionOffset } ?? -1
                if value.offset > end { reason = reason ?? "the source lacks records of \(key.topic)-\(key.partition) that it has read" }
                value.offset = min(value.offset, end)
            }
            let known = facts.source.offsets[key]
            // A lower offset may be an old one of a group that has since run on the source.
            if value != known, value.offset >= (facts.hasLocalMembers ? 0 : known?.offset ?? 0) { exports[key] = value }
        }
        guard hasOwnOffsets || status.state == .moved else { return }
        returns = reason == nil && status.state == .moved
        status.state = reason == nil ? .idle : .returning
        status.detail = reason ?? ""
    }
}
