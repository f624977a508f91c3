import KafkaProtocol
import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import Node
import SchemaRegistry

/// Creates the registry's topic, polls it, keeps it in tiered storage, and reports the registry's health. Confined to the home core.
final class RegistryUpkeep {
    private static let interval: Duration = .seconds(1)
    /// Longer than an election.
    private static let troubleMax: Duration = .seconds(10)

    private let context: CoreContext
    private let log: RegistryLog
    private let gate: RegistryGate
    private let follower: RegistryFollower
    private let writer: RegistryWriter
    private let watch: JobWatch
    private var isChangingTopic = false
    private var creationFailure: String?

    init(_ context: CoreContext, gate: RegistryGate, follower: RegistryFollower, writer: RegistryWriter) {
        self.context = context
        self.gate = gate
        self.follower = follower
        self.writer = writer
        log = RegistryLog(context)
        watch = context.environment.watch(.schemaRegistry, patience: Self.troubleMax) { _, cause in
            NodeProblem(
                .registryUnavailable, "the schema registry serves only the schemas that it knows, because \(cause ?? "it reads no others")",
                remedy: "run `martlet topics describe \(RegistryTopic.name)`, and start the nodes of its replicas")
        }
        poll(after: .zero)
    }

    private var metadata: MetadataImage { context.gateway.metadata }

    var isRestoring: Bool { PendingRestore(in: metadata)?.holds(log.topic) == true }

    /// Why no write is possible, whoever leads.
    var obstacle: String? { prohibition ?? (log.topic == nil ? creationFailure : nil) }

    private var prohibition: String? {
        if log.topic == nil, context.environment.archive == nil, ClusterWideSettings(metadata).hasArchive {
            return "this node cannot look for earlier schemas in the archive: give it the `archive` setting of the other nodes"
        }
        return isRestoring ? "a restore from tiered storage has not finished" : nil
    }

    /// The first write creates the topic. A new cluster thus stays empty, and can be the target of a restore.
    /// - Returns: whether the topic can be written.
    func prepareTopic() -> Bool {
        guard prohibition == nil else { return false }
        if log.topic == nil, !isChangingTopic { checkArchive() }
        return log.topic != nil
    }

    /// An application may reach a new cluster before its restore. A new topic would count from id 1 again, and stand in the restore's way.
    private func checkArchive() {
        isChangingTopic = true
        guard let store = context.environment.archive else { return createTopic() }
        let own = "\(metadata.clusterID)"
        let isRestored = log.isClusterRestored
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { _ -> String? in
            do {
                guard let owner = try ArchiveOwner.read(in: store) else { return nil }
                guard owner.clusterID == own || isRestored else {
                    return "the archive belongs to another cluster: run `martlet archive restore`, or give this cluster its own prefix"
                }
                let topics = try ClusterManifest.read(ownerEpoch: owner.epoch, in: store)?.topics ?? []
                let isWaiting = topics.contains { $0.name == RegistryTopic.name && $0.isArchived && $0.clusterID != own }
                return isWaiting
                    ? "the archive has schemas that are not restored: run `martlet archive restore \(RegistryTopic.name)`" : nil
            } catch {
                return "the archive, which may have earlier schemas, cannot be read: \(error)"
            }
        } done: { [weak self] (failure: String?) in
            guard let self else { return }
            if failure == nil {
                createTopic()
            } else {
                isChangingTopic = false
                creationFailure = failure
            }
        }
    }

    private func createTopic() {
        let creator = context.gateway.topicCreator
        creator.createTopics([RegistryTopic.creation(id: creator.newTopicID(), in: metadata, defaults: creator.topicDefaults)]) {
            [weak self] result in
            guard let self else { return }
            isChangingTopic = false
            creationFailure = nil
            do {
                for outcome in try result.get() { _ = try outcome.get() }
            } catch {
                creationFailure = "its topic cannot be created: \((error as? OperationError)?.message ?? "\(error)")"
            }
        }
    }

    private func poll(after pause: Duration) {
        let runtime = context.gateway.runtime
        _ = runtime.setTimer(at: runtime.now + pause) { [weak self] in
            guard let self else { return }
            if log.leader == context.nodeID, prohibition == nil {
                // After a loss or a promotion, ids are saved up from the time of the marker, so it does not wait for a write.
                if writer.needsMarker { writer.writeBatch() }
                startArchiving()
            }
            follower.refresh()
            reportHealth()
            poll(after: Self.interval)
        }
    }

    /// For a cluster that got its archive after the topic. An operator's explicit setting stays.
    private func startArchiving() {
        guard context.environment.archive != nil, log.topic?.leavesTieringOpen == true, !isChangingTopic else { return }
        isChangingTopic = true
        context.gateway.controllerClient.perform { image in
            MetadataDecision(image.topics[RegistryTopic.name]?.tieringCommands ?? [], ())
        } done: { [weak self] (_: Result<Void, MetadataError>) in
            // After a failure, the next poll tries again.
            self?.isChangingTopic = false
        }
    }

    private func reportHealth() {
        let subject = JobSubject.named(RegistryTopic.name)
        if let trouble = follower.trouble {
            watch.noteFailure(of: subject, trouble.cause, since: trouble.since)
        } else {
            watch.noteSuccess(of: subject)
        }
        let bytes = gate.image.byteCount
        let limit = context.limits.schemaRegistry.bytesMax
        var usage = Self.sizeLimit.usage(bytes, of: limit, in: "the schema registry")
        // A large schema is rejected before the last byte is used.
        usage.isReached = bytes > limit - limit / 20
        let contexts = gate.image.contextUsage
        context.problems.limits.set(
            "schema registry", [usage, Self.contextLimit.usage(contexts.used, of: contexts.max, in: "the schema registry")])
    }

    private static let contextLimit = StoredLimit(
        "schema_contexts", counts: "contexts", effect: "rejects schemas in new contexts",
        remedy: "register schemas in the existing contexts, because a context counts for ever")

    private static let sizeLimit = StoredLimit(
        "schemas", counts: "bytes", effect: "rejects new schemas that do not fit",
        remedy: "delete schemas permanently, or raise limits.schema-registry.bytes-max")
}
