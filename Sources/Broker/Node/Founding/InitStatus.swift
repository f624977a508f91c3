package import Environment

/// What a node tells `martlet cluster init`, as one line of text.
package struct InitStatus: Hashable, Sendable {
    package enum State: String, Sendable {
        /// The request may succeed later.
        case waiting
        /// The node is a founder of its cluster.
        case bootstrapped
        case refused
    }

    /// The command creates this file in the data directory. A waiting node removes it, and makes one attempt.
    package static let requestPath = "init-request"
    /// A waiting node keeps its status in this file of the data directory.
    package static let path = "init-status"

    package static let starting = InitStatus(.waiting, "this node is loading its data from disk")

    package var state: State
    package var message: String

    package init(_ state: State, _ message: String) {
        self.state = state
        self.message = message
    }

    /// The status of a node that belongs to a cluster.
    package init(of own: VoterID, in cluster: ClusterIdentity) {
        if cluster.founders.contains(own) {
            self.init(.bootstrapped, "the cluster of \(cluster.founderNames)")
        } else {
            self.init(.refused, "a cluster exists already, which \(cluster.founderNames) bootstrapped, and node \(own.node) has joined it")
        }
    }

    /// Nil if the text is no status.
    package init?(text: String) {
        guard let line = text.split(separator: "\n").first, let space = line.firstIndex(of: " "),
            let state = State(rawValue: String(line[..<space].dropLast()))
        else { return nil }
        self.init(state, String(line[space...].dropFirst()))
    }

    package var text: String { "\(state.rawValue): \(message)" }
}
