import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import PeerCalls
import Raft
import Replication

/// Runs this node's replica of the cluster's metadata, and passes its changes to all cores. Runs on the home core.
final class MetadataHost: CoreService {
    private let context: CoreContext
    private let node: Node
    private let opener: ReplicaOpener
    private let featureServices: FeatureServices
    private let addresses: PeerAddressUpdater

    init(_ context: CoreContext, node: Node, opener: ReplicaOpener, featureServices: FeatureServices, addresses: PeerAddressUpdater) {
        self.context = context
        self.node = node
        self.opener = opener
        self.featureServices = featureServices
        self.addresses = addresses
    }

    /// Checkpoints the metadata soon after users, tokens, ACLs, addresses or the feature level have changed.
    func turn(at now: Instant) -> Instant? {
        guard let controller = context.gateway.controller else { return nil }
        if controller.takeDueCheckpoint(at: now) { context.replication.checkpoint([RaftGroupID.metadata]) }
        return controller.checkpointDue
    }

    func open() throws(StartError) {
        let checkpoint = node.metadataCheckpoint
        let voters = node.founders
        let mark = checkpoint?.mark ?? .initial(Configuration(voters: voters))
        let machine = MetadataMachine(
            image: checkpoint?.image ?? MetadataImage(), cell: node.gateway.metadata, environment: context.environment,
            changed: { [unowned self] delta, image in distribute(delta, image) },
            roleChange: { [unowned self] role in controllerChanged(role) },
            sendRequest: { [peers = node.peers] node, number, request in
                peers.send(PeerFrame(notes: [.request(number: number, request.encodedValue())]), to: node)
            })
        machine.replica = try opener.add(.metadata, machine, mark, in: MetadataMachine.directory)
        if voters.min()?.node == context.nodeID { machine.replica.campaign() }
        context.gateway.controller = machine
        // With other voters, the log may have no new entry for a node that restarts. A single node registers when it becomes the leader.
        if mark.configuration.voters != [context.voter], isRegistered(in: machine.image) { node.noteRegistered() }
    }

    private func isRegistered(in image: MetadataImage) -> Bool {
        image.nodes[context.nodeID]?.directory == context.voter.directory
    }

    /// Passes a change to every core. This core also gets it in its next turn, so that all cores behave alike.
    private func distribute(_ delta: MetadataDelta, _ image: MetadataImage) {
        if let objection = image.objection(to: context.nodeID, knowing: context.configuration.features) {
            return context.environment.crash(objection)
        }
        if isRegistered(in: image) { node.noteRegistered() }
        // The partitions that a restarted node replays are not new.
        node.gateway.leaders.noteCreated(context.hasCaughtUp ? delta.created.map(\.record.group) : [], next: image.nextGroup)
        for topic in delta.deletedRecords {
            let terms = topic.partitions.map { node.gateway.leaders.highestTerm(of: $0.group) }
            node.deletedTopics.note(terms.max() ?? .zero, of: topic.name, at: context.environment.clock.wallTime)
        }
        var change = delta
        // An old deletion may name a topic that was created again and has committed offsets. Coordinators find deleted topics themselves.
        if !context.hasCaughtUp { change.topicsDeleted = [] }
        for inbox in node.inboxes {
            inbox.post { [change] core in core.apply(change, image) }
        }
    }

    /// When this node becomes the controller, it forms the cluster if that is new, and registers itself if it is new or has changed.
    private func controllerChanged(_ role: GroupRole) {
        guard case .leader = role, let controller = context.gateway.controller else { return }
        for observer in featureServices.observers { observer.becameController(controller.image) }
        let node = node
        let configuration = node.configuration
        let record = node.record
        var random = context.environment.random(for: "cluster id")
        let newCluster = KafkaUUID.random(using: &random)
        let founders = node.founders
        controller.perform { [context, addresses] image in
            var commands = addresses.removalOfFormerAddresses(in: image)
            if image.clusterID == .zero { commands.append(.formCluster(id: newCluster)) }
            if !image.wasRemoved(record.id) { commands += node.registration(in: image) }
            // The voters of a new cluster are its first nodes. Each registers its client addresses itself.
            // A node that has had a data directory and is not registered was decommissioned.
            for voter in founders where voter.node != record.id && image.directories[voter.node] == nil {
                commands.append(.registerNode(NodeRecord(id: voter.node, directory: voter.directory, rack: nil, endpoints: [])))
            }
            // A new cluster, or one that was formed before there were coordinators.
            if image.shards == nil {
                let count = UInt16(clamping: max(1, configuration.limits.groups.shards))
                commands.append(
                    .placeShards(ShardPlacement(count: min(count, ShardPlacement.countMax), replicas: founders.map(\.node).sorted())))
            }
            // The level rises before any other operation is decided. A single node need not wait for others to reach the highest.
            var next = image
            for command in commands { next.replay(command) }
            for command in context.featureLevelRaise(in: next) {
                commands.append(command)
                next.replay(command)
            }
            if let placement = next.nextTransactionShards { commands.append(.placeTransactionShards(placement)) }
            return MetadataDecision(commands + Registration(of: node).commands(for: next), ())
        } done: { result in
            guard case .success = result else { return }
            node.noteRegistered()
            node.noteCaughtUp()
        }
    }
}
