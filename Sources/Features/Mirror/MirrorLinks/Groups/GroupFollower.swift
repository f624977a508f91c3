import ClusterMetadata
import Environment
import Gateway
import HashTreeCollections
import KafkaProtocol
import Mirror
import PeerCalls

/// Copies the offsets of the groups that this node coordinates, and lets a group start here once it has left the source.
///
/// A *round* covers all groups. An *arrival* checks one group whose consumers wait, and takes it over from the running round.
final class GroupFollower {
    private struct Known {
        var watch: CommitWatch?
        var observedAt = Instant.origin
        var outcome: GroupPass.Outcome?
        /// Since when the state and the failure of ``outcome`` have been the same.
        var since: Instant
        /// The first and the last time that its consumers were held.
        var held: ClosedRange<Instant>?
    }

    private struct Arrival {
        var moves = false
        var waiting: [(Bool) -> Void] = []
    }

    /// The groups that are requested from the source together.
    private static let batchSize = 128
    /// A group that reads none of the link's topics is checked in one of this many rounds.
    private static let unrelatedRounds = 5
    /// An import checks an idle group in one of this many rounds, because that takes a request to the filer for each partition.
    private static let idleImportRounds = 30
    /// Further requests are not held, but get their retriable error at once.
    private static let waitingMax = 1000
    /// Further groups cannot move until some have expired in both clusters.
    static let placesMax = 200_000

    /// Has the next round skip no group.
    var examinesAll = false
    private let source: LinkSource
    private var known = NameTable<Known>()
    private var arrivals = NameTable<Arrival>()
    private var takenOver: Set<Name> = []
    /// The groups that have settings on the source.
    private var configured: Set<String> = []
    private var shards: [RaftGroupID] = []
    private var failure: (reason: String, since: Instant)?
    private var rounds = 0
    private var isStopped = false

    init(_ source: LinkSource) { self.source = source }

    private var context: LinkContext { source.context }

    func stop() {
        isStopped = true
        shards = []
    }

    // MARK: - Reports

    var report: LinkGroups {
        let groups = known.inOrder.compactMap { _, entry in status(entry).map { (status: $0, obstacle: entry.outcome?.obstacle) } }
        let remaining = groups.filter { $0.obstacle != nil && $0.status.state != .moved && $0.status.state != .onBothSides }
        return LinkGroups(
            shards: shards, groups: groups.map(\.status), remaining: remaining.map(\.status.name), failure: failure?.reason,
            inexactQueues: inexactQueues)
    }

    var inexactQueues: [String] { known.inOrder.filter { $0.value.outcome?.isQueueInexact == true }.map(\.name) }

    /// The groups whose members this node holds back until their move is done, the longest wait first.
    var waiting: [(status: LinkGroupStatus, since: Instant)] {
        let groups = known.inOrder.compactMap { _, entry -> (status: LinkGroupStatus, since: Instant)? in
            guard let status = status(entry), status.state == .waiting, let held = entry.held else { return nil }
            return (status, held.lowerBound)
        }
        return groups.sorted { $0.since < $1.since }
    }

    /// A single round may still see the members that have just left the source.
    var onBothSides: [LinkGroupStatus] {
        known.inOrder.compactMap { _, entry in
            guard let status = status(entry), status.state == .onBothSides else { return nil }
            return context.now - entry.since >= context.limits.offsetInterval * 2 ? status : nil
        }
    }

    var failures: [(finding: MirrorFinding, since: Instant)] {
        let findings = LinkFindings(link: source.name, settings: source.link?.settings ?? LinkSettings())
        if let failure { return [(findings.groupsUnknown(failure.reason), failure.since)] }
        return known.inOrder.compactMap { _, entry in
            guard let status = status(entry), status.hasFailed else { return nil }
            return findings.finding(about: status).map { ($0, entry.since) }
        }
    }

    /// Nil for a group that has nothing to do with the link.
    private func status(_ entry: Known) -> LinkGroupStatus? {
        guard var status = entry.outcome?.status else { return nil }
        if isHeld(entry), let obstacle = entry.outcome?.obstacle {
            status.state = .waiting
            status.detail = obstacle
        }
        if entry.watch?.hidesTopics == true, status.state == .onSource { return status }
        return status.topics.isEmpty && !status.hasFailed && (status.state == .idle || status.state == .onSource) ? nil : status
    }

    private func isHeld(_ entry: Known) -> Bool {
        entry.held.map { context.now - $0.upperBound < context.limits.requestTimeout * 2 } ?? false
    }

    private func note(_ outcome: GroupPass.Outcome) {
        var entry = known[outcome.status.name] ?? Known(since: context.now)
        var outcome = outcome
        let old = entry.outcome?.status
        if !outcome.isCompared {
            if outcome.status.topics.isEmpty { outcome.status.topics = old?.topics ?? [] }
            outcome.status.state = hasMoved(outcome.status.name) ? .moved : old?.state ?? .idle
        }
        if (old?.state, old?.hasFailed) != (outcome.status.state, outcome.status.hasFailed) { entry.since = context.now }
        entry.outcome = outcome
        known[outcome.status.name] = entry
    }

    private func hasMoved(_ group: String) -> Bool { context.image.mirrors.hasMoved(group, from: source.name) }

    // MARK: - Passes

    /// - Parameter group: nil for a round.
    private func preparePass(for group: String?, done: @escaping (GroupPass?) -> Void) {
        MirroredGroupStore.read(group, on: context.gateway) { [self] store in
            context.change({ _ in [] }) { [self] isConfirmed in
                guard isConfirmed, !isStopped, let link = source.link else { return done(nil) }
                let owns = { [self] (name: String) in !isStopped && (group != nil || !takenOver.contains(Name(name))) }
                done(
                    GroupPass(
                        source: source, link: link, image: context.image, store: store, isArrival: group != nil, configured: configured,
                        observe: { [self] name, remote in owns(name) ? observe(remote, of: name) : nil }, owns: owns))
            }
        }
    }

    private func observe(_ remote: SourceGroup, of name: String) -> CommitWatch {
        var watch = known[name]?.watch ?? CommitWatch(remote, at: context.now)
        watch.observe(remote, at: context.now)
        known[name, default: Known(since: context.now)].watch = watch
        known[name]?.observedAt = context.now
        return watch
    }

    /// Arrivals and promotions still read such a group afresh.
    private func isIdleImport(_ entry: Known, of link: MirrorLink) -> Bool {
        guard link.settings.importedNamespace != nil, let watch = entry.watch, entry.outcome?.status.hasFailed == false else {
            return false
        }
        let patience = watch.patience(quiet: context.limits.groupQuiet)
        // Its status changes at both of these times.
        let isSettled = entry.observedAt - watch.since >= patience
        let isQuiet = !watch.hasSeenCommit && entry.observedAt - watch.since >= context.limits.groupQuiet
        return (isSettled || isQuiet && context.now - watch.since < patience) && !isHeld(entry)
            && context.now - entry.observedAt < context.limits.offsetInterval * Self.idleImportRounds
    }

    // MARK: - Rounds

    func round(done: @escaping (Duration) -> Void) {
        rounds += 1
        guard exchange(&examinesAll, with: false) else { return round(isComplete: false, done: done) }
        // With older metadata than the controller's, this node could miss that there is work.
        context.change({ _ in [] }) { [self] isConfirmed in
            guard !isConfirmed else { return round(isComplete: true, done: done) }
            shards = []
            done(context.limits.offsetInterval)
        }
    }

    private func round(isComplete: Bool, done: @escaping (Duration) -> Void) {
        let finish = { [self] (covered: [RaftGroupID], reason: String?) in
            shards = isStopped ? [] : covered
            failure = reason.map { ($0, failure?.since ?? context.now) }
            done(context.limits.offsetInterval / (source.link?.isReverting == true ? 3 : 1))
        }
        guard hasWork else {
            known = NameTable()
            return MirroredGroupStore.read(nil, on: context.gateway) { finish($0.shards, nil) }
        }
        let includesUnrelated = isComplete || rounds % Self.unrelatedRounds == 0
        list(withSettings: includesUnrelated) { [self] listed, listFailure in
            takenOver = Set(arrivals.names.map(Name.init))
            preparePass(for: nil) { [self] pass in
                guard let pass else { return finish([], "the controller is unavailable") }
                let names = groups(of: pass, listed: listed, isListComplete: listFailure == nil).filter { name in
                    guard !isComplete, let entry = known[name], entry.outcome != nil else { return true }
                    return !isIdleImport(entry, of: pass.link) && (includesUnrelated || status(entry) != nil)
                }
                // Without a broker that responds, each batch would wait for its own timeout.
                let groups = listFailure != nil && listed.isEmpty ? [] : names.map { (name: $0, kind: listed[$0]) }
                run(pass, over: groups[...]) { finish(pass.store.shards, listFailure.map { "\($0)" }) }
            }
        }
    }

    private func list(withSettings: Bool, done: @escaping (NameTable<SourceGroup.Kind>, SourceFailure?) -> Void) {
        SourceGroups(client: source.client).list { [self] listed, failure in
            guard withSettings, failure == nil, source.link?.settings.importedNamespace == nil else { return done(listed, failure) }
            GroupSettingsCopier.list(on: source.client) { [self] result in
                switch result {
                case .failure(let failure): done(listed, failure)
                case .success(let found):
                    configured = Set(found.names)
                    done(listed, nil)
                }
            }
        }
    }

    private var hasWork: Bool {
        let hasRemaining = context.image.mirrors.ledger(of: source.name).groups.values.contains(.remaining)
        return source.link?.isReverting == true
            || source.topics.contains { $0.state.groupRule == .all || (hasRemaining && $0.state.groupRule == .remaining) }
    }

    /// A listing omits the groups whose coordinator is changing, so this adds all that are known otherwise. It forgets the rest.
    private func groups(of pass: GroupPass, listed: NameTable<SourceGroup.Kind>, isListComplete: Bool) -> [String] {
        var all = Set((listed.names + configured).map(Name.init)).union(pass.image.mirrors.ledger(of: source.name).groups.keys)
        for (name, entry) in known where isHeld(entry) || entry.watch?.last.kind != nil || (!isListComplete && entry.watch != nil) {
            all.insert(Name(name))
        }
        for (name, group) in pass.store.groups {
            let topics = group.shareTopics ?? group.offsets.topics.map(\.name)
            if topics.contains(where: { pass.image.topics[$0].flatMap { pass.image.mirrors[$0.id] }?.link == source.name }) {
                all.insert(Name(name))
            }
        }
        let names = LinkFilter(groupsOf: pass.link).select(all.sorted().map(\.text).filter { !$0.isEmpty && pass.store.coordinates($0) })
        let kept = takenOver.union(names.map(Name.init))
        for name in known.names where !kept.contains(Name(name)) { known[name] = nil }
        return names
    }

    private func run(_ pass: GroupPass, over groups: ArraySlice<(name: String, kind: SourceGroup.Kind?)>, done: @escaping () -> Void) {
        guard !groups.isEmpty, !isStopped else { return done() }
        pass.run(Array(groups.prefix(Self.batchSize))) { [self] outcomes in
            // A group that has just moved has no members here yet, so it takes two rounds to lose it to the source.
            let leaving = outcomes.filter { $0.losesPlace && (pass.link.isReverting || known[$0.status.name]?.outcome?.losesPlace == true) }
            for outcome in outcomes where pass.owns(outcome.status.name) || known[outcome.status.name]?.outcome == nil { note(outcome) }
            let link = source.name
            let places = pass.image.mirrors.ledger(of: source.name).groups
            let lost = leaving.map(\.status.name).filter { pass.owns($0) && places[Name($0)] != nil }
            let next = { [self] in run(pass, over: groups.dropFirst(Self.batchSize), done: done) }
            guard !lost.isEmpty else { return next() }
            context.change({ _ in [.placeGroups(link: link, lost, nil)] }) { [self] isCommitted in
                if isCommitted { source.log(.info, "these groups no longer run here, and follow the source: \(Phrase.list(lost))") }
                next()
            }
        }
    }

    // MARK: - Arrivals

    func admit(_ group: String, moves: Bool, respond: @escaping (Bool) -> Void) {
        var arrival = arrivals[group] ?? Arrival()
        guard (arrival.waiting.isEmpty ? arrivals.count : arrival.waiting.count) < Self.waitingMax else { return respond(false) }
        arrival.waiting.append(respond)
        arrival.moves = arrival.moves || moves
        arrivals[group] = arrival
        if moves, let entry = known[group], isHeld(entry), let held = entry.held { known[group]?.held = held.lowerBound...context.now }
        guard arrival.waiting.count == 1 else { return }
        takenOver.insert(Name(group))
        let start = context.now
        preparePass(for: group) { [self] pass in
            guard let pass, pass.store.coordinates(group) else { return conclude(group, isAdmitted: false) }
            pass.run([(group, known[group]?.watch?.last.kind)]) { [self] outcomes in
                outcomes.forEach(note)
                guard outcomes.first?.obstacle == nil else { return hold(group) }
                // After a long wait, the group may have started on the source again.
                guard context.now - start < context.limits.requestTimeout else { return conclude(group, isAdmitted: false) }
                if arrivals[group]?.moves == true {
                    move(group, upTo: pass.image.mirrors.adoptions)
                } else {
                    conclude(group, isAdmitted: true)
                }
            }
        }
    }

    private func hold(_ group: String) {
        // A request for the offsets of a group with members comes from a monitoring tool, since a consumer would have joined first.
        if let entry = known[group], arrivals[group]?.moves == true || entry.watch?.last.isRunning != true {
            known[group]?.held = (isHeld(entry) ? entry.held?.lowerBound ?? context.now : context.now)...context.now
        }
        conclude(group, isAdmitted: false)
    }

    private func move(_ group: String, upTo adoption: Int64) {
        let link = source.name
        context.decide { image -> MetadataDecision<String?> in
            let places = image.mirrors.ledger(of: link).groups
            if case .moved(let known) = places[Name(group)], known >= adoption { return MetadataDecision([], nil) }
            guard image.mirrors.link(link)?.isReverting == false else {
                return MetadataDecision([], "the link is going back to the source")
            }
            guard places.count < Self.placesMax || places[Name(group)] != nil else {
                return MetadataDecision([], "\(Self.placesMax) groups have moved, which is the limit")
            }
            return MetadataDecision([.mirror(.placeGroups(link: link, [group], .moved(upTo: adoption)))], nil)
        } done: { [self] result in
            switch result {
            case .failure: conclude(group, isAdmitted: false)
            case .success(let obstacle?):
                note(GroupPass.Outcome(group, failure: obstacle))
                hold(group)
            case .success(nil):
                if known[group]?.watch?.last.kind != nil { source.log(.info, "group \(group) has moved here with its final offsets") }
                known[group]?.outcome?.status.state = .moved
                conclude(group, isAdmitted: true)
            }
        }
    }

    private func conclude(_ group: String, isAdmitted: Bool) {
        let respond = { [self] in for done in arrivals[group].take()?.waiting ?? [] { done(isAdmitted) } }
        // The pause keeps clients that retry at once from flooding the source.
        guard isAdmitted else { return context.after(context.limits.holdMax / 5, respond) }
        known[group]?.held = nil
        respond()
    }
}
