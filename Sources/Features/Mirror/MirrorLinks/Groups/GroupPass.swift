import ClusterMetadata
import Coordination
import Environment
import FeatureInterfaces
import Gateway
import GroupCoordinator
import KafkaMessages
import Mirror
import PeerCalls

/// Compares some groups with the source once, and carries out their plans.
struct GroupPass {
    struct Outcome {
        var status: LinkGroupStatus
        /// Why the group may not start here; nil if it may.
        var obstacle: String?
        /// Whether the group belongs to the source again, or exists in neither cluster.
        var losesPlace = false
        var isQueueInexact = false
        /// Whether the state in ``status`` is known.
        var isCompared = false

        init(_ plan: GroupPlan) {
            status = plan.status
            obstacle = plan.obstacle
            losesPlace = plan.returns
            isQueueInexact = plan.isQueueInexact
            isCompared = true
        }

        init(_ name: String, failure: String) {
            status = LinkGroupStatus()
            obstacle = failure
            status.name = name
            status.detail = failure
            status.hasFailed = true
        }
    }

    let source: LinkSource
    let link: MirrorLink
    /// Confirmed by the controller after ``store`` was read, so it has every move that an earlier coordinator has acted on.
    let image: MetadataImage
    let store: MirroredGroupStore
    let isArrival: Bool
    /// The groups that the source lists as having settings.
    let configured: Set<String>
    /// Adds an observation to the group's watch. Nil if another pass has taken the group over.
    let observe: (String, SourceGroup) -> CommitWatch?
    /// False once another pass has taken the group over.
    let owns: (String) -> Bool

    private var context: LinkContext { source.context }

    /// - Parameter done: gets an outcome for each group, in order.
    func run(_ groups: [(name: String, kind: SourceGroup.Kind?)], done: @escaping ([Outcome]) -> Void) {
        source.catalog.read { result in
            switch result {
            case .failure(let failure): done(groups.map { Outcome($0.name, failure: "\(failure)") })
            case .success(let catalog): compare(groups, catalog, done: done)
            }
        }
    }

    private func compare(_ groups: [(name: String, kind: SourceGroup.Kind?)], _ catalog: SourceCatalog, done: @escaping ([Outcome]) -> Void)
    {
        let found = Collector<Result<GroupFacts, SourceFailure>>(count: groups.count) { results in
            var partitions: Set<RaftGroupID> = []
            for case .success(let facts) in results { partitions.formUnion(facts.partitionsToCheck(isArrival: isArrival)) }
            context.progress(of: partitions.sorted(), link: link.name) { progress in
                let outcomes = Collector(count: results.count, done)
                for (position, result) in results.enumerated() {
                    switch result {
                    case .failure(let failure): outcomes.set(position, Outcome(groups[position].name, failure: "\(failure)"))
                    case .success(let facts): carryOut(facts, progress) { outcomes.set(position, $0) }
                    }
                }
            }
        }
        let start = context.now
        for (position, group) in groups.enumerated() {
            SourceGroups(client: source.client).read(group.name, likely: group.kind) { result in
                switch result {
                case .failure(let failure): found.set(position, .failure(failure))
                case .success(let remote):
                    let watch = observe(group.name, remote) ?? CommitWatch(remote, at: context.now)
                    let facts = GroupFacts(
                        name: group.name, link: link, image: image, catalog: catalog, watch: watch, now: start,
                        quiet: context.limits.groupQuiet)
                    addSettings(to: facts) { found.set(position, $0) }
                }
            }
        }
    }

    private func addSettings(to facts: GroupFacts, done: @escaping SourceGroups.Done<GroupFacts>) {
        var facts = facts
        facts.existsLocally = store.groups[facts.name] != nil
        facts.hasLocalMembers = store.groups[facts.name]?.hasMembers ?? false
        GroupSettingsCopier(source: source).copy(facts, isListed: configured.contains(facts.name), isArrival: isArrival) { result in
            switch result {
            case .failure(let failure): done(.failure(failure))
            case .success(let facts): addQueuePositions(to: facts, done: done)
            }
        }
    }

    private func addQueuePositions(to facts: GroupFacts, done: @escaping SourceGroups.Done<GroupFacts>) {
        let topics = facts.source.shareTopics.filter(facts.isHeld)
        guard !topics.isEmpty, !facts.source.isRunning else { return addStateEnds(to: facts, done: done) }
        SourceQueue(client: source.client, group: facts.name, isMartlet: link.isSourceMartlet).read(topics) { result in
            switch result {
            case .failure(let failure): done(.failure(failure))
            case .success(let positions):
                var facts = facts
                facts.queuePositions = positions
                facts.watch.correct(by: positions)
                addStateEnds(to: facts, done: done)
            }
        }
    }

    /// Kafka Streams restores its state only up to the end that a changelog has here. So the ends are read after its last member has left.
    private func addStateEnds(to facts: GroupFacts, done: @escaping SourceGroups.Done<GroupFacts>) {
        SourceEnds(client: source.client).read(isArrival && !facts.source.isRunning ? facts.copiedStateTopics : []) { result in
            switch result {
            case .failure(let failure): done(.failure(failure))
            case .success(let ends):
                var facts = facts
                facts.stateEnds = ends
                addLocalState(to: facts, done: done)
            }
        }
    }

    private func addLocalState(to facts: GroupFacts, done: @escaping SourceGroups.Done<GroupFacts>) {
        guard let local = store.groups[facts.name] else { return done(.success(facts)) }
        var facts = facts
        if let topics = local.shareTopics { return addStartOffsets(in: topics, to: facts, done: done) }
        let now = context.node.environment.clock.wallTime.milliseconds
        // Otherwise an offset that has long been unchanged would expire right after the promotion.
        let renewal = now - context.gateway.cluster.settings[BrokerConfigs.offsetsRetention].milliseconds / 8
        let recent = max(now - facts.quiet.milliseconds, local.emptySince?.milliseconds ?? .min)
        for topic in local.offsets.topics where facts.topic(topic.name) != nil {
            let isHeld = facts.isHeld(topic.name)
            for entry in topic.partitions {
                let key = GroupPartition(topic: topic.name, partition: entry.partition)
                let time = entry.offset.committedAt.milliseconds
                facts.local[key] = CopiedOffset(entry.offset.offset, metadata: entry.offset.metadata)
                if time < renewal { facts.renewed.insert(key) }
                if time > recent, !isHeld { facts.commitsLocally = true }
            }
        }
        done(.success(facts))
    }

    private func addStartOffsets(in topics: [String], to facts: GroupFacts, done: @escaping SourceGroups.Done<GroupFacts>) {
        var facts = facts
        // An earlier copy may still be queued in the coordinator.
        if isArrival { facts.renewed = Set(facts.source.offsets.keys) }
        let partitions = topics.filter { link.isReverting || facts.isHeld($0) }.compactMap(facts.topic).flatMap { topic in
            topic.record.partitions.enumerated().map { (key: GroupPartition(topic: topic.name, partition: Int32($0)), group: $1.group) }
        }
        let requests = partitions.map {
            ShareStateRequest(group: facts.name, partition: $0.group, operation: .describe(from: 0, rangesMax: 0))
        }
        guard let states = context.gateway.featureParts.compactMap({ $0 as? any ShareStateService }).first else {
            return done(.failure(SourceFailure(.unreachable, "this node has no share groups")))
        }
        states.perform(requests) { results in
            for (partition, result) in zip(partitions, results) {
                switch result {
                case .success(let state): if state.startOffset >= 0 { facts.local[partition.key] = CopiedOffset(state.startOffset) }
                case .failure(let code):
                    return done(.failure(SourceFailure(.unreachable, "its start offsets cannot be read here: \(code)")))
                }
            }
            done(.success(facts))
        }
    }

    private func carryOut(_ facts: GroupFacts, _ progress: LinkProgress, done: @escaping (Outcome) -> Void) {
        let name = facts.name
        let local = store.groups[facts.name]
        guard owns(name) else { return done(Outcome(name, failure: "it is moving")) }
        let plan = GroupPlan(facts, progress: progress, isArrival: isArrival)
        var outcome = Outcome(plan)
        if local == nil, facts.source.kind == nil, facts.now - facts.watch.since >= facts.quiet { outcome.losesPlace = true }
        guard isArrival || outcome.losesPlace || !plan.imports.isEmpty || !plan.exports.isEmpty else { return done(outcome) }
        func fail(_ reason: String) {
            var failed = Outcome(name, failure: reason)
            failed.status.topics = plan.status.topics
            done(failed)
        }
        store.store(plan.imports, of: name, isShareGroup: facts.source.kind == .share) { code in
            guard code != .inconsistentGroupProtocol else { return fail("this cluster has a group of another type with that name") }
            guard code.isNone else { return fail("its offsets cannot be stored: \(code)") }
            guard !plan.exports.isEmpty else { return done(outcome) }
            SourceGroups(client: source.client).commit(plan.exports, of: name, isShareGroup: local?.shareTopics != nil) { result in
                if case .failure(let failure) = result { fail("its offsets cannot be copied back: \(failure)") } else { done(outcome) }
            }
        }
    }
}
