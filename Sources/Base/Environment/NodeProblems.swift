import Synchronization

/// Something that is wrong on one node, which only that node can know. The health verdict shows it.
package struct NodeProblem: Sendable, Equatable {
    /// For a certificate that has expired, will expire soon, or is rejected.
    package static let certificateRemedy = "replace the certificate: the node reloads a file at once, but a PEM text only at a restart"

    package var kind: Kind
    /// What is wrong, in one sentence without a full stop. It does not name the node.
    package var text: String
    /// What an operator should do, in one sentence without a full stop.
    package var remedy: String

    package init(_ kind: Kind, _ text: String, remedy: String) {
        self.kind = kind
        self.text = text
        self.remedy = remedy
    }
}

/// The current problems of a node. Any thread may set, clear and read them.
package final class NodeProblems: Sendable {
    /// A limit that is nearly or fully used is a problem too. The health verdict adds those.
    package let limits = LimitUsages()
    private let byKey = Mutex<[String: NodeProblem]>([:])
    private let jobs: RecurringJobs?

    /// - Parameter jobs: those that are overdue are problems too.
    package init(jobs: RecurringJobs? = nil) { self.jobs = jobs }

    /// Replaces the problem that has this key. `nil` clears it.
    package func set(_ key: String, _ problem: NodeProblem?) { byKey.withLock { $0[key] = problem } }

    /// All problems: those that were set, ordered by key, and then those of the jobs.
    package var all: [NodeProblem] { byKey.withLock { $0 }.sorted { $0.key < $1.key }.map(\.value) + (jobs?.problems ?? []) }
}
