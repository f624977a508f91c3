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
        survey.view = try await survey.confirmedView { () async throws(KafkaClientError) in try await .surveyed(by: self) }
        var report = ClusterReport(survey)
        let reachable = view.isSingleAddress ? view.brokers[0].id : report.nodes.first(where: { $0.problem == nil })?.id
        if let node = reachable { await addFeatureLevels(&report, asking: node) }
        return report
    }

    /// Other Kafka-protocol servers do not report feature levels, so the report omits them.
    private func addFeatureLevels(_ report: inout ClusterReport, asking node: Int32) async {
        let facts: [String: String]
        do throws(KafkaClientError) { facts = try await nodeFacts(node) } catch { return }
        guard let levels = FeatureLevels(facts: facts) else { return }
        report.featureLevel = levels.current
        report.featureLevelOutlook = levels.outlook
        report.featureLevelRisesAtMs = levels.risesAt?.milliseconds
        for index in report.nodes.indices { report.nodes[index].knowsFeatureLevel = levels.supported[report.nodes[index].id] }
    }
}

extension NodeAccount {
    /// The response time in milliseconds, rounded to two decimals.
    var tookMs: Double { (took / .milliseconds(1) * 100).rounded() / 100 }
}
