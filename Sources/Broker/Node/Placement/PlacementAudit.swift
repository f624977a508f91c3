import ClusterMetadata
import Environment
import Gateway

/// Writes the changes that no client has requested to the controller's audit log: its moves, its choice of voters, and joining nodes.
struct PlacementAudit {
    private let context: CoreContext
    /// The registered nodes at the last look.
    private var members: [VoterID]?

    init(_ context: CoreContext) { self.context = context }

    func record(_ moves: [PlannedReassignment], _ outcome: AuditEvent.Outcome) {
        record("AutoReassignPartitions") { event in
            for move in moves {
                let details = ["partition=\(move.partition)", "replicas=\(move.to)", "former=\(move.from)", "reason=\(move.explanation)"]
                event.add("topic", move.topic, outcome, details)
            }
        }
    }

    func recordVoters(in commands: [MetadataCommand], _ outcome: AuditEvent.Outcome) {
        for case .placeShards(let placement) in commands {
            record("AutoChangeVoters") { $0.add("cluster", "", outcome, ["voters=\(placement.replicas)"]) }
        }
    }

    /// Every node follows the members, so that a new controller knows which of them are new. A new data directory joins as a new member.
    mutating func noteMembers(in image: MetadataImage, isController: Bool) {
        let current = image.nodes.keys.sorted().compactMap(image.voter)
        defer { members = current }
        guard isController, let members else { return }
        for voter in current where !members.contains(voter) && !context.founders.contains(voter) {
            let addresses = (image.nodes[voter.node]?.endpoints ?? []).map { "\($0.listener)=\($0.host):\($0.port)" }
            record("JoinCluster") { $0.add("broker", "\(voter.node)", .succeeded, addresses) }
        }
    }

    private func record(_ action: String, _ describe: (inout AuditEvent) -> Void) {
        guard let log = context.configuration.audit else { return }
        var event = AuditEvent(.change, action, by: AuditEvent.Client("Node:\(context.nodeID)", at: "", on: nil))
        describe(&event)
        log.record(event)
    }
}
