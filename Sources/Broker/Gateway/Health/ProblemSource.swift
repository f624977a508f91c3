import ClusterMetadata
import Environment

/// Describes the problems in the state that it owns. ``NodeHealth`` queries all sources for each report, on any thread, so a report is
/// current even while a core is blocked.
protocol ProblemSource: Sendable {
    func problems(given inputs: HealthInputs) -> [NodeProblem]
}

/// What is read once for all sources of a report.
struct HealthInputs {
    let now: Instant
    let image: MetadataImage
    /// See ``NodeHealth/diskRoomBytes``.
    let diskRoomBytes: Int64?
}

extension NodeProblems: ProblemSource {
    /// Problems that are listed for each kind. The last one says how many more there are.
    private static let perKindMax = 100

    func problems(given inputs: HealthInputs) -> [NodeProblem] {
        let byKind = Dictionary(grouping: all, by: \.kind)
        let unlisted = byKind.keys.filter { !NodeProblem.Kind.all.contains($0) }.sorted { $0.rawValue < $1.rawValue }
        return (NodeProblem.Kind.all + unlisted).compactMap { byKind[$0] }.flatMap { ofKind -> [NodeProblem] in
            var listed = Array(ofKind.prefix(Self.perKindMax))
            if ofKind.count > listed.count { listed[listed.count - 1].text += " (and \(ofKind.count - listed.count) more of this kind)" }
            return listed
        }
    }
}
