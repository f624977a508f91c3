import Authorization
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Mirror
import PeerCalls

/// Checks what the link's user may do on the source. Kafka omits from its listings whatever a user may not describe, so a missing ACL
/// would otherwise look like a source without such topics, groups or transactional ids.
struct SourcePermissions {
    typealias Done = ([MirrorFinding]) -> Void

    /// A name that nothing has. A user who may describe it may describe everything that no ACL denies.
    private static let probe = "martlet-mirror-probe"

    let client: SourceClient
    let link: String
    let settings: LinkSettings

    /// - Parameter clients: the severity of groups that are hidden.
    func check(topics: [String], needsWrite: Bool, clients: MirrorFinding.Severity, done: @escaping Done) {
        let parts = Collector<[MirrorFinding]>(count: 3) { done($0.flatMap { $0 }) }
        checkTopics(topics, needsWrite: needsWrite) { parts.set(0, $0) }
        checkGroups(clients) { parts.set(1, $0) }
        checkGroupSettings { parts.set(2, $0) }
    }

    /// - Parameter severity: of ids that are hidden.
    func checkTransactionalIDs(_ severity: MirrorFinding.Severity, done: @escaping Done) {
        func report(_ reason: String, _ remedy: String, as severity: MirrorFinding.Severity = .warning) {
            let text = "a promotion copies no transactional ids, so Flink cannot restore an exactly-once sink: \(reason)"
            done([MirrorFinding(.transactionsNotCopied, text, remedy: remedy, as: severity)])
        }
        client.sendToAny(DescribeTransactionsRequest.with { $0.transactionalIds = [Self.probe] }) { result in
            switch result {
            case .failure(let failure) where failure.kind == .unsupported:
                report("the source cannot list them", "Start such jobs here without the state of their sinks")
            case .failure(let failure): done([unchecked(failure)])
            case .success(let response):
                guard response.transactionStates.first?.errorCode == .transactionalIdAuthorizationFailed else { return done([]) }
                report("the source hides them", "On the source, allow the link's user Describe on all transactional ids", as: severity)
            }
        }
    }

    private func unchecked(_ failure: SourceFailure) -> MirrorFinding { LinkFindings(link: link).unreachable("\(failure)") }

    /// A source that does not report authorized operations sets only the sign bit.
    private static func denies(_ operation: AccessOperation, _ operations: Int32) -> Bool {
        operations >= 0 && operations & (Int32(1) << Int32(operation.rawValue)) == 0
    }

    private func checkTopics(_ names: [String], needsWrite: Bool, done: @escaping Done) {
        var request = MetadataRequest.with {
            $0.allowAutoTopicCreation = false
            $0.includeTopicAuthorizedOperations = true
        }
        request.topics = (names + [Self.probe]).map { name in .with { $0.name = name } }
        client.sendToAny(request, versions: 8...MetadataRequest.versions.upperBound) { result in
            switch result {
            case .failure(let failure): done(failure.kind == .unsupported ? [] : [unchecked(failure)])
            case .success(let response): done(findings(about: response, needsWrite: needsWrite))
            }
        }
    }

    private func findings(about response: MetadataResponse, needsWrite: Bool) -> [MirrorFinding] {
        var findings: [MirrorFinding] = []
        // Every described topic has Describe, unless the source only pretends to report operations.
        let described = response.topics.filter { $0.errorCode.isNone && !Self.denies(.describe, $0.topicAuthorizedOperations) }
        func require(_ operation: AccessOperation, _ name: String, or alternative: String = "") {
            let denied: [String] = described.filter { Self.denies(operation, $0.topicAuthorizedOperations) }.compactMap(\.name).sorted()
            guard !denied.isEmpty else { return }
            let text = "the link's user lacks \(name) on the source's \(Phrase.list(denied))"
            findings.append(MirrorFinding(.topicDenied, text, remedy: "On the source, allow it \(name) on these topics\(alternative)"))
        }
        require(.read, "Read")
        require(.describeConfigs, "DescribeConfigs")
        if needsWrite { require(.write, "Write", or: ". Or give the link --read-only, and move the producers after the promotion") }
        if response.topics.contains(where: { $0.name == Self.probe && $0.errorCode == .topicAuthorizationFailed }) {
            let text = "the source may hide topics from the link, which then cannot tell whether an application lacks them here"
            findings.append(MirrorFinding(.topicsHidden, text, remedy: "On the source, allow the link's user Describe on all topics"))
        }
        return findings
    }

    private func checkGroupSettings(done: @escaping Done) {
        guard !settings.groups.isEmpty, settings.importedNamespace == nil else { return done([]) }
        GroupSettingsCopier.list(on: client) { result in
            switch result {
            case .failure(let failure): done([unchecked(failure)])
            case .success(let found):
                let text = "the source does not list the groups that have settings, so those of groups that have never run are not copied"
                let remedy = "On the source, allow the link's user DescribeConfigs on the cluster and on all groups"
                done(found.isDenied ? [MirrorFinding(.groupSettingsHidden, text, remedy: remedy)] : [])
            }
        }
    }

    private func checkGroups(_ severity: MirrorFinding.Severity, done: @escaping Done) {
        guard !settings.groups.isEmpty else { return done([]) }
        client.sendToAny(DescribeGroupsRequest.with { $0.groups = [Self.probe] }) { result in
            switch result {
            case .failure(let failure): done([unchecked(failure)])
            case .success(let response):
                guard response.groups.first?.errorCode == .groupAuthorizationFailed else { return done([]) }
                let text = "the link's user may not describe all groups of the source, so it may miss some and their offsets"
                let remedy = "On the source, allow it Describe on all groups. Or name those that it may describe in --groups"
                done([MirrorFinding(.groupsHidden, text, remedy: remedy, as: settings.groups.contains(".*") ? severity : .warning)])
            }
        }
    }
}
