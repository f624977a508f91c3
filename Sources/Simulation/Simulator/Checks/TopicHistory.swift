import KafkaProtocol

/// Records the creations and deletions of topics, and checks that the controller's responses to other clients are linearizable.
///
/// One client changes each name, one operation at a time. A lookup may see any state that the topic had between the request and the
/// response, including the result of any concurrent operation. It must not see an older state.
final class TopicHistory {
    private struct Change {
        var exists: Bool
        var asked: Int64
        /// `.max` while the operation is in flight.
        var answered = Int64.max
    }

    /// The changes by topic name. The first element of each list is the initial state.
    private var changes: [String: [Change]] = [:]

    /// How many changes are kept per name: enough for any lookup that is still in flight.
    private static let changesMax = 50

    /// The tracked names, sorted.
    var names: [String] { changes.keys.sorted() }

    /// Starts tracking an unused name.
    func add(_ name: String) { changes[name] = [Change(exists: false, asked: .min, answered: .min)] }

    /// Stops tracking a name whose state is unknown.
    func forget(_ name: String) { changes[name] = nil }

    /// Records a request to create or delete the topic.
    func begins(_ name: String, exists: Bool, at now: Int64) { changes[name]?.append(Change(exists: exists, asked: now)) }

    /// Records the response to that request.
    /// - Parameter changed: false if the request was rejected and had no effect.
    func settles(_ name: String, changed: Bool, at now: Int64) {
        guard let last = changes[name]?.indices.last, changes[name]?[last].answered == .max else { return }
        if changed { changes[name]?[last].answered = now } else { changes[name]?.remove(at: last) }
        if let count = changes[name]?.count, count > Self.changesMax { changes[name]?.removeFirst(count - Self.changesMax) }
    }

    /// Checks whether a topic exists as reported by a node that claimed to be the controller.
    /// - Parameter invoked: when the request was sent.
    func told(_ name: String, exists: Bool, by node: Int, invoked: Int64) throws(SimulationFailure) {
        guard let known = changes[name], let first = known.first else { return }
        // Skip a request that is older than the retained history.
        guard first.asked == .min || first.answered < invoked else { return }
        let before = known.last { $0.answered < invoked }
        let possible = [before].compactMap { $0 } + known.filter { $0.answered >= invoked }
        guard possible.contains(where: { $0.exists == exists }) else {
            throw SimulationFailure(
                .safety,
                "topic \(name): node \(node) says that \(exists ? "it exists" : "there is none"), which was no longer so when it was asked")
        }
    }
}
