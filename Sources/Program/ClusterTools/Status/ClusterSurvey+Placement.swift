import ClusterHealth
import Environment
import KafkaClient
import Placement

// What the report says about healing and balancing.

extension ClusterSurvey {
    /// The reassignments of the topics that this user may see.
    var moves: [ClusterReport.Move] {
        guard let account = accounts.first else { return [] }
        let topics = Set(view.topics.map(\.name))
        return account.moves.compactMap { place in
            guard topics.contains(place.topic), let former = account.formerReplicas[place], let target = account.moveTargets[place]
            else { return nil }
            return ClusterReport.Move(
                topic: place.topic, partition: place.partition, from: former, to: target.replicas, reason: target.reason)
        }
    }

    /// Nil unless a balancing run would choose voters that survive more. A started node gets no vote by itself.
    func voterAdvice(_ facts: HealthFacts, _ verdict: HealthVerdict) -> String? {
        // Balancing waits for a node that is down, drained or unreachable, or lacks a rack.
        let obstacles: [HealthProblem.Kind] = [.nodeDrained, .listenerMissing, .rackMissing]
        guard !facts.metadataVoters.isEmpty, verdict.hasOnlyWarnings, !verdict.problems.contains(where: { obstacles.contains($0.kind) })
        else { return nil }
        let cordoned = accounts.first?.cordonedNodes ?? []
        let nodes = facts.nodes.map { known in
            var node = PlacementNode(known.id, rack: known.rack)
            node.isCordoned = cordoned.contains(known.id.rawValue)
            return node
        }
        guard let best = VoterPlanner(nodes).improvement(over: facts.metadataVoters) else { return nil }
        let losses = (best.nodes == 1 ? "any one node" : "any \(best.nodes) nodes") + (best.survivesRack ? ", or of any one rack" : "")
        return "after `martlet cluster balance`, the metadata and the coordinators would survive the loss of \(losses)"
    }
}
