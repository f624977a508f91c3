import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import Node
import PeerCalls
import Replication
import TieredStorage

/// Holds back a core's uploads until the archive has an internal topic that their records can refer to, such as the registry's.
///
/// A schema is committed before any record with its id. A round therefore requests the topic's end from a confirmed leader, has the topic
/// uploaded that far, and checks that a restore would find it. It serves only the records that were committed before it began.
final class UploadPrerequisite {
    /// Gets nil if the upload may go on, or else why it may not.
    typealias Done = (String?) -> Void

    private struct Round {
        var served: [Done]
        var deadline: Instant
        var pause = RetryPause(.milliseconds(20)...Duration.milliseconds(250))
        /// The topic's partition and its confirmed end.
        var end: RecoveryMark?
    }

    /// After this time the uploads fail, which reports the cause and frees their memory.
    private static let patience: Duration = .seconds(10)
    private static let responseMax: Duration = .seconds(2)

    let name: String
    private let context: CoreContext
    private var round: Round?
    private var waiting: [Done] = []
    /// The topic that the cluster's manifest was last found to name.
    private var listed: (topic: KafkaUUID, scope: OwnedArchive.Scope)?

    init(topic name: String, _ context: CoreContext) {
        self.name = name
        self.context = context
    }

    private var runtime: CoreRuntime { context.gateway.runtime }

    /// The topic's partition; nil if the topic does not exist.
    var group: RaftGroupID? { context.gateway.metadata.topics[name]?.partitions.first?.group }

    /// Calls `done` at once in a cluster that does not use the topic.
    func wait(_ done: @escaping Done) {
        waiting.append(done)
        beginRound()
    }

    private func beginRound() {
        guard round == nil, !waiting.isEmpty else { return }
        round = Round(served: waiting, deadline: runtime.now + Self.patience)
        waiting = []
        attempt()
    }

    private func attempt() {
        guard let topic = context.gateway.metadata.topics[name] else {
            let mayExist = context.configuration.servesRegistry || ClusterWideSettings(context.gateway.metadata).servesRegistry
            return mayExist ? consultController() : finish(nil)
        }
        guard !topic.leavesTieringOpen else { return consultController() }
        guard topic.uploadsRecords, let group else { return finish(nil) }
        guard let leader = context.liveCluster.leader(of: group)?.node else { return retry("it has no leader") }
        if let end = round?.end, end.group == group { return upload(topic, through: end, on: leader) }
        send(RegistryFetchCall(group: group, offset: .max, confirms: true), to: leader) { prerequisite, response in
            guard let piece = response ?? nil else { return prerequisite.retry("node \(leader) does not report its end") }
            prerequisite.round?.end = RecoveryMark(group: group, value: piece.end)
            prerequisite.attempt()
        }
    }

    /// This node's metadata may be older than the topic, and the topic may be older than the cluster's archive.
    private func consultController() {
        context.gateway.controllerClient.perform { [name] image in
            MetadataDecision(image.topics[name]?.tieringCommands ?? [], image.topics[name] == nil)
        } done: { [weak self] (result: Result<Bool, MetadataError>) in
            switch result {
            case .success(true): self?.finish(nil)
            case .success(false): self?.retry("this node's metadata is out of date")
            case .failure: self?.retry("the cluster has no controller")
            }
        }
    }

    private func upload(_ topic: TopicRecord, through end: RecoveryMark, on leader: NodeID) {
        send(RecoveryStepCall(attempt: 0, step: .upload, marks: [end]), to: leader) { prerequisite, response in
            guard let reached = response?.first?.value, reached >= end.value else {
                return prerequisite.retry("node \(leader) has not uploaded it")
            }
            prerequisite.findInManifest(topic)
        }
    }

    /// A restore takes a topic that the cluster's manifest does not name for deleted.
    private func findInManifest(_ topic: TopicRecord) {
        guard let store = context.gateway.shared.archive.store, let scope = store.scope else {
            return retry("the cluster does not own the archive")
        }
        if listed?.topic == topic.id, listed?.scope == scope { return finish(nil) }
        let id = ClusterManifest.Topic(topic).id
        runtime.runOnLane(context.environment.archivingLane) { _ -> String? in
            do {
                let topics = try ClusterManifest.read(ownerEpoch: scope.ownerEpoch, in: store)?.topics ?? []
                return topics.contains { $0.id == id && $0.isArchived } ? nil : "the cluster's manifest does not name it yet"
            } catch {
                return "the cluster's manifest cannot be read: \(error)"
            }
        } done: { [weak self] (obstacle: String?) in
            guard let self else { return }
            if let obstacle { return retry(obstacle) }
            listed = (topic.id, scope)
            finish(nil)
        }
    }

    private func retry(_ cause: String) {
        guard let pause = round?.pause.failed(), let deadline = round?.deadline, runtime.now < deadline else {
            return finish("topic \(name) must be archived first, but \(cause)")
        }
        _ = runtime.setTimer(at: runtime.now + pause) { [weak self] in self?.attempt() }
    }

    private func finish(_ failure: String?) {
        for done in round.take()?.served ?? [] { done(failure) }
        beginRound()
    }

    private func send<Call: PeerCall>(_ call: Call, to node: NodeID, then: @escaping (UploadPrerequisite, Call.Response?) -> Void) {
        let client = context.peerClient
        runtime.ask(for: Self.responseMax) {
            client.send(call, to: node, done: $0)
        } done: { [weak self] response in
            if let self { then(self, response ?? nil) }
        }
    }
}
