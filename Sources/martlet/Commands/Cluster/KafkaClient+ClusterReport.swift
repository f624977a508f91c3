import Environment
import Foundation
import KafkaClient

extension KafkaClient {
    /// All topics as one node sees them, and whether each node answers.
    func report() async throws(KafkaClientError) -> ClusterReport {
        let view = try await retrying { () async throws(KafkaClientError) in try await self.wholeCluster() }
        var report = ClusterReport(view)
        let now = WallTime(milliseconds: Int64(Date().timeIntervalSince1970 * 1000))
        for index in report.nodes.indices {
            do throws(KafkaClientError) {
                let account = try await connection(to: .node(report.nodes[index].id)).account()
                report.shardsLacking = max(report.shardsLacking, account.shardsLacking)
                report.nodes[index].answersInMs = account.tookMs
                report.nodes[index].memory = account.memory
                report.nodes[index].archive = NodeArchive(account)
                report.nodes[index].metadataAgeMs = account.metadataAge.map { $0 / .milliseconds(1) }
                report.nodes[index].certificates = account.certificates.sorted { $0.end < $1.end }.map { CertificateEnd($0, at: now) }
            } catch {
                report.nodes[index].problem = "\(error)"
            }
        }
        if let node = report.nodes.first(where: { $0.problem == nil })?.id { await tellFeatures(&report, asking: node) }
        return report
    }

    /// Other servers do not know what is asked, and the report goes without.
    private func tellFeatures(_ report: inout ClusterReport, asking node: Int32) async {
        let told: [String: String]
        do throws(KafkaClientError) { told = try await nodeFacts(node) } catch { return }
        report.featureLevel = told["cluster.feature.level"].flatMap { Int($0) }
        // NODE@OLDEST-NEWEST,...
        for part in (told["cluster.feature.levels"] ?? "").split(separator: ",") {
            let numbers = part.split { $0 == "@" || $0 == "-" }.compactMap { Int($0) }
            guard numbers.count == 3, let index = report.nodes.firstIndex(where: { Int($0.id) == numbers[0] }) else { continue }
            report.nodes[index].knowsFeatureLevel = numbers[2]
        }
    }
}

extension NodeAccount {
    /// How long it took, as people want to read it.
    var tookMs: Double { (took / .milliseconds(1) * 100).rounded() / 100 }
}
