import ClusterHealth
import DisplayText
import Foundation
import KafkaClient

/// What an upgrade reports after its last node.
struct UpgradeOutcome {
    let lines: [String]
    /// False if a restarted node has not reached the others' release, or if all nodes were restarted and their security settings leave the
    /// cluster degraded. After only some nodes, the settings are expected to differ.
    let isSuccess: Bool

    /// - Parameter before: the releases when the upgrade began.
    init(restarted: [Int32], _ observation: UpgradeObservation, before: [Int32: String] = [:]) {
        let nodes = "restarted nodes \(UpgradeRun.list(restarted))"
        let problems = observation.problems.map { (text: "\($0.text) [\($0.kind)]", remedy: $0.remedy) }
        var lines: [String]
        if problems.isEmpty {
            lines = ["\(nodes); the cluster is healthy"]
        } else {
            lines = ["\(nodes); these problems remain:"] + TextLayout.problems(problems, note: nil)
        }
        let isSecure = observation.securityProblems.values.joined().allSatisfy { HealthProblem.Kind($0.kind).severity == .warning }
        let behind = Self.leftBehind(among: restarted, observation.releases, before: before)
        lines += Self.describe(observation.releases, before: before)
        if !behind.isEmpty {
            lines.append(
                "the upgrade is incomplete: node \(UpgradeRun.list(behind)) restarted with another release than the others. Install the "
                    + "release there, and repeat the command with \(behind.map { "--node \($0)" }.joined(separator: " "))")
        }
        self.lines = lines
        isSuccess = behind.isEmpty && (isSecure || restarted.count < observation.nodeCount)
    }

    /// The restarted nodes that lack the wanted release. That is the one to which a node has changed, which in a rollback is the older.
    /// If none has changed, it is the newest in the cluster, unless all restarted nodes have that one: then it is another.
    private static func leftBehind(among restarted: [Int32], _ releases: [Int32: String], before: [Int32: String]) -> [Int32] {
        let changed = restarted.filter { before[$0] != nil && before[$0] != releases[$0] }.compactMap { releases[$0] }
        let candidates = changed.isEmpty ? Array(releases.values) : changed
        // The tilde sorts after the hyphen, so that 0.9.0 is newer than 0.9.0-dev.
        let wanted = candidates.max { "\($0)~".compare("\($1)~", options: .numeric) == .orderedAscending }
        let known = restarted.filter { releases[$0] != nil }.sorted()
        let behind = known.filter { releases[$0] != wanted }
        return behind.isEmpty && changed.isEmpty && Set(releases.values).count > 1 ? known : behind
    }

    private static func describe(_ releases: [Int32: String], before: [Int32: String]) -> [String] {
        let nodes = Dictionary(grouping: releases.keys.sorted()) { releases[$0, default: ""].plain() }
        if nodes.count == 1 { return nodes.keys.map { "all nodes run \($0)" + (releases == before ? ", as before" : "") } }
        return nodes.sorted { $0.key < $1.key }.map { "release \($0.key) runs on node \(UpgradeRun.list($0.value))" }
    }
}
