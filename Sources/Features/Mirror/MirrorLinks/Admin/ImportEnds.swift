import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import Mirror
import PeerCalls

/// Has an import compare its files with the end offsets of SeaweedMQ's brokers, before a promotion.
struct ImportEnds {
    let context: LinkContext
    let target: LinkTarget

    /// - Parameter done: gets `findings` and the new ones.
    func check(after findings: [MirrorFinding], done: @escaping ([MirrorFinding]) -> Void) {
        let isSourceDown = findings.contains { $0.code == FindingCode.sourceUnavailable.text }
        guard target.link.settings.importedNamespace != nil, !isSourceDown else { return done(findings) }
        check(target.topics.filter(\.state.phase.followsSource)[...], after: findings, done: done)
    }

    private func check(_ topics: ArraySlice<LinkedTopic>, after findings: [MirrorFinding], done: @escaping ([MirrorFinding]) -> Void) {
        let names = topics.batch(of: context.limits.batchPartitions) { $0.record.partitions.count }.map(\.name)
        guard !names.isEmpty else { return done(findings) }
        var request = DescribeConfigsRequest()
        request.resources = names.map { name in
            .with {
                $0.resourceType = 2
                $0.resourceName = name
                $0.configurationKeys = [ImportDifference.brokerAhead.setting]
            }
        }
        target.source.client.sendToAny(request, versions: 1...4) { result in
            let link = target.link.name
            let response: DescribeConfigsResponse
            do throws(SourceFailure) { response = try result.get() } catch {
                return done(findings + [LinkFindings(link: link).unreachable("\(error)")])
            }
            let found: [MirrorFinding] = response.results.flatMap { topic -> [MirrorFinding] in
                let settings = topic.configs.map { SourceTopic.Setting(name: $0.name, value: $0.value ?? "", origin: .builtIn) }
                return ImportFindings(link: link, topic: topic.resourceName).findings(in: settings, context.image)
            }
            let new = found.filter { finding in !findings.contains { $0.text == finding.text } }
            check(topics.dropFirst(names.count), after: findings + new, done: done)
        }
    }
}
