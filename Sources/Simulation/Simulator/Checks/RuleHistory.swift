/// Records the rules (ACLs or quotas) that an admin client created and deleted, and which nodes applied them. Each rule is created once,
/// for a unique name.
///
/// Checks that a node that has seen a rule's deletion never applies the rule again, even after a restart.
final class RuleHistory {
    private struct Rule {
        /// The creation or the deletion was retried, so an earlier attempt may still be in flight.
        var isUncertain = false
        var followedBy: Set<Int> = []
        var endedAt: Set<Int> = []
    }

    private var rules: [Rule] = []
    /// The nodes with a probe in flight. Behind a single address two guests can reach one node, and responses that overlap have no order.
    var probedNodes: Set<Int> = []

    /// The number of the newest rule; nil: there is none yet.
    var latest: Int? { rules.indices.last }

    /// Records the request to create a new rule.
    func begins() { rules.append(Rule()) }

    /// Records that a request for the newest rule got no response or was rejected.
    func losesTrack() {
        guard let latest else { return }
        rules[latest].isUncertain = true
    }

    /// Records whether a node applied a rule.
    /// - Returns: whether this is the first evidence that the node has seen the rule's deletion.
    func told(_ rule: Int, counts: Bool, by node: Int) throws(SimulationFailure) -> Bool {
        guard !rules[rule].isUncertain else { return false }
        if counts {
            guard !rules[rule].endedAt.contains(node) else {
                throw SimulationFailure(.safety, "node \(node) goes by rule \(rule) again, of whose end it had heard")
            }
            rules[rule].followedBy.insert(node)
            // Rules exist one at a time, so all older rules were already deleted.
            for older in rules.indices.prefix(rule) { rules[older].endedAt.insert(node) }
            return false
        }
        return rules[rule].followedBy.contains(node) && rules[rule].endedAt.insert(node).inserted
    }
}
