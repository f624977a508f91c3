import ClusterMetadata
import Environment
package import Gateway
package import Node
package import PeerCalls
import Raft
import Replication
import Storage

/// Copies the state of the group coordinators into the read-only topic `__consumer_offsets`, if `offsets.topic.enable` is set.
package struct OffsetsTopicFeature: NodeFeature {
    package init(_ localNode: LocalNode) {}

    package func makeServices(_ context: CoreContext) -> [(any CoreService)?] { [OffsetsTopicHost(context)] }

    package static func addPeerHandlers(to table: inout PeerHandlerTable, cores: CoreInboxes) {
        table.add(GroupChangesCall.self) { call, _, respond in
            cores.gather { core, deliver in
                core.service(OffsetsTopicHost.self).feeds.serve(call.cursors, done: deliver)
            } done: { (changes: [[GroupChanges]]) in
                respond(changes.flatMap { $0 })
            }
        }
    }
}

/// Creates and deletes the topic on the controller, runs its writer on the topic's leader, and reports when either is stuck.
private final class OffsetsTopicHost: FeatureObserver {
    /// The changes of one key within this time become one record.
    private static let interval: Duration = .seconds(1)
    /// Much longer than a failover.
    private static let stallMax: Duration = .seconds(30)

    private(set) lazy var feeds = ShardFeeds(context)
    private let context: CoreContext
    private var writer: OffsetsTopicWriter?
    /// Nil while this core has nothing to do for the topic.
    private var nextCheck: Instant?
    /// Since when this node, as the controller, has tried to create or delete the topic, and why it has failed.
    private var upkeep: (since: Instant, cause: String)?
    private var isChangingTopic = false
    private let watch: JobWatch

    init(_ context: CoreContext) {
        self.context = context
        watch = context.environment.watch(.offsetsTopic, patience: Self.stallMax)
    }

    func coreOpened(_ image: MetadataImage) { resumeChecks(image) }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) { resumeChecks(image) }

    func turn(at now: Instant) -> Instant? {
        guard let due = nextCheck, now >= due else { return nextCheck }
        let image = context.gateway.metadata
        followSetting(image, at: now)
        runWriter(image)
        reportProgress()
        nextCheck = needsChecks(image) ? now + Self.interval : nil
        return nextCheck
    }

    private func resumeChecks(_ image: MetadataImage) {
        guard nextCheck == nil, needsChecks(image) else { return }
        nextCheck = .origin
        context.wake()
    }

    private func needsChecks(_ image: MetadataImage) -> Bool { needsUpkeep(image) || partition(in: image).map(context.owns) == true }

    private func needsUpkeep(_ image: MetadataImage) -> Bool {
        context.isHome && ClusterWideSettings(image).enablesOffsetsTopic != (partition(in: image) != nil)
    }

    private func partition(in image: MetadataImage) -> RaftGroupID? { image.partition(OffsetsTopic.name, 0)?.group }

    private func followSetting(_ image: MetadataImage, at now: Instant) {
        guard needsUpkeep(image), let controller = context.gateway.controller, controller.isLeading else {
            upkeep = nil
            return
        }
        if upkeep == nil { upkeep = (now, "the metadata commits nothing") }
        guard !isChangingTopic else { return }
        isChangingTopic = true
        let id = context.gateway.topicCreator.newTopicID()
        let conditions = context.liveCluster.conditions(in: image, at: now)
        controller.perform { image in
            OffsetsTopic.followSetting(in: image, id: id, conditions: conditions)
        } done: { [weak self] (result: Result<String?, MetadataError>) in
            guard let self else { return }
            isChangingTopic = false
            switch result {
            case .success(nil): upkeep = nil
            case .success(let obstacle?): upkeep?.cause = obstacle
            case .failure(let error): upkeep?.cause = "the metadata cannot be changed: \(error)"
            }
        }
    }

    private func runWriter(_ image: MetadataImage) {
        guard let group = partition(in: image), let local = context.engine.partition(group), local.isLeading, let shards = image.shards
        else {
            writer = nil
            return
        }
        let epoch = local.replica.term.leaderEpoch
        if writer?.partition != group || writer?.leaderEpoch != epoch {
            writer = OffsetsTopicWriter(of: group, leaderEpoch: epoch, shards: shards, context)
        }
        writer?.beginRound()
    }

    private func reportProgress() {
        let subject = JobSubject.named(OffsetsTopic.name)
        if let upkeep {
            let problem = NodeProblem(
                .offsetsTopicStalled, "\(OffsetsTopic.name) cannot be created or deleted: \(upkeep.cause)",
                remedy: "remove that cause, or run `\(OffsetsTopic.disableCommand)`")
            watch.noteFailure(of: subject, upkeep.cause, since: upkeep.since, as: problem)
        } else if let writer {
            let cause = writer.failure ?? "the copy has not caught up"
            let problem = NodeProblem(
                .offsetsTopicStalled, "\(OffsetsTopic.name) has old offsets: \(cause)",
                remedy:
                    "remove that cause. If the topic is damaged, run `\(OffsetsTopic.disableCommand)`, and set it to true again when the "
                    + "topic is gone. Then restart its readers")
            // The copy always has work, which has waited since it was last current.
            watch.noteFailure(of: subject, cause, since: writer.currentAt, as: problem)
        } else {
            watch.noteSuccess(of: subject)
        }
    }
}
