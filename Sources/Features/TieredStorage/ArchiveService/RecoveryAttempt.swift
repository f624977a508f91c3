import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import NIOCore
import Node
import PeerCalls
import Raft
import Replication

/// One attempt of the controller to take a recovery point and to publish it. Dropping the object cancels it.
///
/// While commits are held, it reads first the groups' offsets and then the partitions' ends. It confirms only afterwards that these came
/// from the current leaders, which keeps the hold short and lets idle Raft groups sleep if nothing has changed.
final class RecoveryAttempt {
    /// What the attempt waits for, or why it has failed.
    private(set) var status = "it has just begun"
    /// A partition that the attempt waits for has no leader, or cannot upload.
    private(set) var isBlocked = false

    private let context: CoreContext
    private let store: OwnedArchive
    private let number: UInt64
    /// The metadata's Raft group, with the controller's term.
    private let controller: RecoveryMark
    private let published: RecoveryPoint?
    private let done: (RecoveryPoint?) -> Void
    private let topics: [TopicRecord]
    /// The other topics, for which the point has only the names of their groups.
    private let uncoveredNames: Set<String>
    private let transactionShards: [RecoveryMark]
    private let groupShards: [RecoveryMark]
    private let partitions: [RecoveryMark]
    /// The leaders when the attempt began.
    private var leaders: [RaftGroupID: NodeID] = [:]
    /// What the leaders have reported.
    private var marks: [RaftGroupID: RecoveryMark] = [:]
    private var point = RecoveryPoint()
    private var isHolding = false
    /// The last is read first.
    private var uncaptured = ReplicatedState.archived

    private static let responseMax: Duration = .seconds(5)
    private static let holdPause: Duration = .milliseconds(2)
    private static let uploadPauses: ClosedRange<Duration> = .milliseconds(20)...Duration.seconds(1)

    /// - Parameters:
    ///   - published: the point in the archive, if this controller wrote it.
    ///   - done: gets the point that is in the archive now; nil if the attempt has failed.
    init(
        _ number: UInt64, after published: RecoveryPoint?, _ context: CoreContext, store: OwnedArchive,
        done: @escaping (RecoveryPoint?) -> Void
    ) {
        self.number = number
        self.published = published
        self.context = context
        self.store = store
        self.done = done
        controller = RecoveryMark(group: .metadata, term: context.gateway.controller?.replica.term.rawValue ?? 0)
        let image = context.gateway.metadata
        let all = image.topicNamesInOrder.compactMap { image.topics[$0] }
        topics = all.filter(\.uploadsRecords)
        let others = all.filter { !$0.uploadsRecords && $0.origin?.isReadOnly != true }
        uncoveredNames = Set(others.map(\.name))
        transactionShards = (image.transactionShards?.groups ?? []).map { RecoveryMark(group: $0) }
        groupShards = (image.shards?.groups ?? []).map { RecoveryMark(group: $0) }
        partitions = topics.flatMap(\.partitions).map { RecoveryMark(group: $0.group) }
        point.clusterID = "\(image.clusterID)"
        point.otherTopics = others.map(\.idInArchive)
    }

    func begin() {
        for mark in transactionShards + groupShards + partitions {
            guard let leader = currentLeader(of: mark.group) else { return fail("\(name(of: mark.group)) has no leader") }
            leaders[mark.group] = leader
        }
        leaders[.metadata] = context.nodeID
        isHolding = true
        holdCommits()
    }

    // MARK: - Capturing

    private func holdCommits() {
        require(.holdCommits, of: transactionShards, else: "cannot hold commits, or has a commit that does not finish") { attempt, held in
            let isSettled = held.allSatisfy { $0.value == 0 }
            guard isSettled else { return attempt.after(Self.holdPause) { $0.holdCommits() } }
            attempt.point.takenAt = attempt.context.environment.clock.wallTime.milliseconds
            attempt.captureNext()
        }
    }

    private func captureNext() {
        guard let state = uncaptured.popLast() else { return releaseCommits() }
        switch state {
        case .groups: require(.captureOffsets, of: groupShards, else: "does not report its offsets") { attempt, _ in attempt.captureNext() }
        case .deliveries: captureDeliveries()
        case .records: require(.captureEnds, of: partitions, else: "does not report its end") { attempt, _ in attempt.captureNext() }
        // A restore returns all that the archive has of these, not their state at the point.
        case .schemas, .settings: captureNext()
        case .producers, .publishing, .mirroring: violated("a recovery point reads only the state that is archived")
        }
    }

    /// The delivery state of share groups is in the partitions.
    private func captureDeliveries() {
        guard reported(groupShards).contains(where: { $0.stableOffset > 0 }) else { return captureNext() }
        var byNode: [NodeID: [RaftGroupID]] = [:]
        for mark in partitions { if let node = leaders[mark.group] { byNode[node, default: []].append(mark.group) } }
        guard !byNode.isEmpty else { return captureNext() }
        var responses: [[ShareSnapshot]?] = []
        for (node, groups) in byNode.sorted(by: { $0.key < $1.key }) {
            requestDeliveries(in: groups, from: node) { attempt, response in
                responses.append(response)
                guard responses.count == byNode.count else { return }
                guard responses.allSatisfy({ $0 != nil }) else { return attempt.fail("a partition does not report its share groups") }
                attempt.point.offsets += DeliveryCapture.offsets(responses.flatMap { $0 ?? [] }, in: attempt.topics)
                attempt.requireDeadLetters()
            }
        }
    }

    /// A failed record counts as finished, so the point must have its dead letter. The next attempt covers a topic that this one lacks.
    private func requireDeadLetters() {
        let groups = point.offsets.filter(\.isShareGroup).map(\.group)
        let uncovered = DeliveryCapture.deadLetterTopics(of: groups, in: context.gateway.metadata).filter { topic in
            topic.leavesTieringOpen || topic.uploadsRecords && !topics.contains { $0.id == topic.id }
        }
        guard let first = uncovered.first else { return captureNext() }
        context.gateway.controllerClient.perform { image in
            MetadataDecision(uncovered.flatMap { image.topic(id: $0.id)?.tieringCommands ?? [] }, ())
        } done: { [weak self] (result: Result<Void, MetadataError>) in
            var cause = "it has just begun to use tiered storage"
            if case .failure(let error) = result { cause = "tiered storage cannot be enabled for it: \(error)" }
            self?.fail("dead-letter topic \(first.name) is not archived: \(cause)")
        }
    }

    private func requestDeliveries(in groups: [RaftGroupID], from node: NodeID, then: @escaping (RecoveryAttempt, [ShareSnapshot]?) -> Void)
    {
        send(ShareStatesCall(partitions: groups), to: node) { attempt, response in then(attempt, response ?? nil) }
    }

    private func releaseCommits() {
        isHolding = false
        require(.releaseCommits, of: reported(transactionShards), else: "did not hold its commits for long enough") { attempt, _ in
            attempt.collectOffsets(of: attempt.reported(attempt.groupShards).filter { $0.value > 0 }[...])
        }
    }

    /// One shard after another, so that the responses do not fill the queues between the nodes.
    private func collectOffsets(of shards: ArraySlice<RecoveryMark>) {
        guard let shard = shards.first?.group, let leader = leaders[shard] else { return confirm() }
        let names = topics.map(\.name) + uncoveredNames.sorted()
        send(RecoveryOffsetsCall(attempt: number, shard: shard, topics: names), to: leader) { attempt, response in
            guard let bytes = response ?? nil else { return attempt.fail("\(attempt.name(of: shard)) does not send its offsets") }
            do throws(ArchiveObjectError) {
                let entries = try RecoveryPoint(decoding: bytes).offsets
                // The partitions have reported the share groups of the covered topics.
                let offsets = entries.filter { !$0.isShareGroup && !attempt.uncoveredNames.contains($0.topic) }
                attempt.point.offsets += offsets + entries.filter { attempt.uncoveredNames.contains($0.topic) }.map(\.withoutOffsets)
                if !offsets.isEmpty { attempt.point.groupShards.append(shard.rawValue) }
            } catch {
                return attempt.fail("the offsets of \(attempt.name(of: shard)) cannot be read: \(error)")
            }
            attempt.collectOffsets(of: shards.dropFirst())
        }
    }

    private func confirm() {
        point.topics = topics.map { topic in
            RecoveryPoint.Topic(name: topic.name, id: topic.idInArchive, ends: topic.partitions.map { marks[$0.group]?.value ?? 0 })
        }
        if var same = published {
            same.takenAt = point.takenAt
            // Even if a deposed leader has reported this, the point in the archive stays valid.
            if same == point { return finish(with: published) }
        }
        // The controller confirms too. The point of a later controller, which replaces this one, is then never older.
        let all = [controller] + reported(transactionShards + groupShards + partitions)
        require(.confirmLeadership, of: all, else: "has changed its leader") { attempt, _ in
            attempt.awaitUploads(of: attempt.reported(attempt.partitions), pause: RetryPause(Self.uploadPauses))
        }
    }

    // MARK: - Publishing

    private func awaitUploads(of waiting: [RecoveryMark], pause: RetryPause) {
        ask(.upload, of: waiting, at: currentLeader) { attempt, results in
            let image = attempt.context.gateway.metadata
            let ended = attempt.topics.filter { image.topics[$0.name]?.id != $0.id || image.topics[$0.name]?.uploadsRecords == false }
            let reached = Dictionary(results.map { ($0.group, $0.value) }) { first, _ in first }
            let gone = Set(ended.flatMap(\.partitions).map(\.group))
            // A topic that was deleted, or that uploads no more, may never reach the point.
            for topic in ended where attempt.point.topics.contains(where: { $0.name == topic.name }) {
                attempt.point.topics.removeAll { $0.name == topic.name }
                attempt.point.otherTopics.append(topic.idInArchive)
            }
            let left = waiting.filter { !gone.contains($0.group) && reached[$0.group] ?? -1 < $0.value }
            attempt.isBlocked = left.contains { reached[$0.group] == nil }
            guard let first = left.first else { return attempt.publish() }
            attempt.status = "\(attempt.name(of: first.group)) has not uploaded its records"
            var pause = pause
            let wait = pause.failed()
            attempt.after(wait) { [pause] in $0.awaitUploads(of: left, pause: pause) }
        }
    }

    private func publish() {
        status = "the object store does not respond"
        context.gateway.runtime.runOnLane(context.environment.archivingLane) {
            [store, point, term = controller.term] environment -> String? in
            do {
                try point.publish(ownerEpoch: try store.confirm(), term: term, at: environment.clock.wallTime, in: store)
                return nil
            } catch {
                return "\(error)"
            }
        } done: { [weak self] failure in
            guard let self else { return }
            if let failure { fail(failure) } else { finish(with: point) }
        }
    }

    private func finish(with point: RecoveryPoint?) {
        // A leader that misses this learns of the next point.
        ask(.notePublished, of: reported(partitions), at: currentLeader) { _, _ in }
        done(point)
    }

    private func fail(_ why: String) {
        status = why
        if isHolding { ask(.releaseCommits, of: transactionShards, at: { leaders[$0] }) { _, _ in } }
        isHolding = false
        done(nil)
    }

    // MARK: - Requests

    private func reported(_ groups: [RecoveryMark]) -> [RecoveryMark] { groups.compactMap { marks[$0.group] } }

    private func currentLeader(of group: RaftGroupID) -> NodeID? { context.liveCluster.leader(of: group)?.node }

    private func name(of group: RaftGroupID) -> String {
        for topic in topics {
            if let index = topic.partitions.firstIndex(where: { $0.group == group }) { return "partition \(topic.name)-\(index)" }
        }
        return group == .metadata ? "the cluster metadata" : "coordinator shard \(group)"
    }

    /// Runs a step on the leaders that the attempt began with, and fails the attempt unless it succeeds on all Raft groups.
    private func require(
        _ step: RecoveryStep, of wanted: [RecoveryMark], else problem: String, then: @escaping (RecoveryAttempt, [RecoveryMark]) -> Void
    ) {
        ask(step, of: wanted, at: { leaders[$0] }) { attempt, results in
            let succeeded = Set(results.map(\.group))
            if let failed = wanted.first(where: { !succeeded.contains($0.group) }) {
                return attempt.fail("\(attempt.name(of: failed.group)) \(problem)")
            }
            for result in results { attempt.marks[result.group] = result }
            then(attempt, results)
        }
    }

    /// - Parameter then: gets the results of the Raft groups on which the step succeeded.
    private func ask(
        _ step: RecoveryStep, of wanted: [RecoveryMark], at leader: (RaftGroupID) -> NodeID?,
        then: @escaping (RecoveryAttempt, [RecoveryMark]) -> Void
    ) {
        var byNode: [NodeID: [RecoveryMark]] = [:]
        for mark in wanted { if let node = leader(mark.group) { byNode[node, default: []].append(mark) } }
        guard !byNode.isEmpty else { return then(self, []) }
        var results: [RecoveryMark] = []
        var open = byNode.count
        for (node, marks) in byNode.sorted(by: { $0.key < $1.key }) {
            send(RecoveryStepCall(attempt: number, step: step, marks: marks), to: node) { attempt, response in
                results += response ?? []
                open -= 1
                if open == 0 { then(attempt, results) }
            }
        }
    }

    private func send<Call: PeerCall>(_ call: Call, to node: NodeID, then: @escaping (RecoveryAttempt, Call.Response?) -> Void) {
        let client = context.peerClient
        context.gateway.runtime.ask(for: Self.responseMax) {
            client.send(call, to: node, done: $0)
        } done: { [weak self] response in
            if let self { then(self, response ?? nil) }
        }
    }

    private func after(_ pause: Duration, _ action: @escaping (RecoveryAttempt) -> Void) {
        let runtime = context.gateway.runtime
        _ = runtime.setTimer(at: runtime.now + pause) { [weak self] in if let self { action(self) } }
    }
}

extension TopicRecord {
    fileprivate var origin: ArchiveOrigin? { configs[TopicConfigs.archiveOrigin.name].flatMap { ArchiveOrigin($0) } }

    fileprivate var idInArchive: String { origin?.topicID ?? "\(id)" }

    /// Whether the topic's new records go to the archive, so that recovery points cover it.
    var uploadsRecords: Bool {
        TopicConfigs.remoteStorageEnable.value(in: configs) && !TopicConfigs.remoteLogCopyDisable.value(in: configs)
            && origin?.isReadOnly != true
    }
}
