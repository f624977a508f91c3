import ClusterMetadata
import Environment
import Foundation
package import KafkaClient

extension KafkaClient {
    /// Builds the report from one node's metadata and a request to every node.
    package func report() async throws(KafkaClientError) -> ClusterReport {
        let view = try await ClusterView.surveyed(by: self)
        var survey = ClusterSurvey(view: view, now: WallTime(milliseconds: Int64(Date().timeIntervalSince1970 * 1000)))
        for broker in view.brokers where !view.isSingleAddress {
            do throws(KafkaClientError) {
                survey.responses[broker.id] = .account(try await connection(to: .node(broker.id)).account())
            } catch {
                survey.responses[broker.id] = .failed("\(error)")
            }
        }
        if survey.accounts.isEmpty {
            // No advertised address leads to a known node, so only the bootstrap node can say whether the nodes are running.
            survey.bootstrapAccounts = [try await connection(to: .any).account()] + (await view.accountsBehindSingleAddress(options))
        }
        survey.legacyStates = await states(of: survey.legacyNodes)
        survey.view = try await survey.confirmedView { () async throws(KafkaClientError) in try await .surveyed(by: self) }
        var report = ClusterReport(survey)
        let reachable = view.isSingleAddress ? view.brokers[0].id : report.nodes.first(where: { $0.problem == nil })?.id
        if let node = reachable { await addFeatureLevels(&report, asking: node) }
        return report
    }

    /// Reads `node.state` from the nodes' settings. A node is left out if this user may not read them, or if it has just stopped.
    func states(of nodes: [Int32]) async -> [Int32: String] {
        var states: [Int32: String] = [:]
        for node in nodes {
            let settings: [String: String]
            do throws(KafkaClientError) { settings = try await nodeFacts(node) } catch { continue }
            states[node] = settings[NodeState.setting] ?? NodeState.active.rawValue
        }
        return states
    }

    /// Other Kafka-protocol servers do not report feature levels, so the report omits them.
    private func addFeatureLevels(_ report: inout ClusterReport, asking node: Int32) async {
        let facts: [String: String]
        do throws(KafkaClientError) { facts = try await nodeFacts(node) } catch { return }
        report.featureLevel = facts["cluster.feature.level"].flatMap { Int($0) }
        // NODE@OLDEST-NEWEST,...
        for part in (facts["cluster.feature.levels"] ?? "").split(separator: ",") {
            let numbers = part.split { $0 == "@" || $0 == "-" }.compactMap { Int($0) }
            guard numbers.count == 3, let index = report.nodes.firstIndex(where: { Int($0.id) == numbers[0] }) else { continue }
            report.nodes[index].knowsFeatureLevel = numbers[2]
        }
    }
}

extension NodeAccount {
    /// The response time in milliseconds, rounded to two decimals.
    var tookMs: Double { (took / .milliseconds(1) * 100).rounded() / 100 }

    /// The node's release; nil if it reports nothing about itself. The two releases that do not state theirs differ in what else they
    /// report.
    var knownRelease: String? { release ?? (node == nil ? nil : metadataAge == nil ? "0.1.0" : "0.2.0") }
}
