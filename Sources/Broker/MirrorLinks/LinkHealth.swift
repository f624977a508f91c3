import ClusterMetadata
import Environment
import Mirror
import PeerCalls

/// Turns what is stuck in one link into health problems of this node.
final class LinkHealth {
    private static let kinds: [NodeProblem.Kind] = [.mirrorSourceDown, .mirrorStalled, .mirrorGroupStuck, .mirrorSourceWritten]

    private let source: LinkSource
    private let topics: TopicFollower
    private let access: AccessFollower
    private let groups: GroupFollower
    private let phases: PhaseDriver
    private let problems: NodeProblems
    private var isStopped = false

    init(
        _ source: LinkSource, topics: TopicFollower, access: AccessFollower, groups: GroupFollower, phases: PhaseDriver,
        problems: NodeProblems
    ) {
        self.source = source
        self.topics = topics
        self.access = access
        self.groups = groups
        self.phases = phases
        self.problems = problems
    }

    func round(done: @escaping (Duration) -> Void) {
        let context = source.context
        let call = PartitionProgressCall(link: source.name, groups: nil)
        context.ask([(context.node.id, call)], timeout: context.limits.requestTimeout) { [self] responses in
            if !isStopped, let reports = responses.first { publish(reports) }
            done(context.limits.offsetInterval)
        }
    }

    func stop() {
        isStopped = true
        for kind in Self.kinds { set(kind, []) }
    }

    private func publish(_ reports: [PartitionProgress]) {
        let context = source.context
        let troubled = reports.filter {
            $0.stage == .stopped || $0.lateRecords > 0 || $0.stopCause?.endsWriteBack == true
                || ($0.trouble != nil && $0.troubleMilliseconds >= context.limits.stallMax.milliseconds)
        }
        let findings = LinkFindings(link: source.name, topics: troubled.isEmpty ? [] : source.topics, progress: LinkProgress(troubled))
        let ofController = context.isController ? topics.findings + access.findings + phases.findings : []
        let outage = topics.outage.flatMap { context.isController && context.now - $0.since >= context.limits.stallMax ? $0.reason : nil }
        set(.mirrorSourceDown, outage.map { [findings.unreachable($0)] } ?? [])
        set(.mirrorStalled, findings.troubles + ofController.filter { $0.severity == .blocker } + groups.lastingFailures)
        let words = LinkFindings(link: source.name, settings: source.link?.settings ?? LinkSettings(), inexactQueues: groups.inexactQueues)
        set(.mirrorGroupStuck, groups.stuck.compactMap(words.finding(about:)))
        set(.mirrorSourceWritten, findings.lateWrites)
    }

    private func set(_ kind: NodeProblem.Kind, _ findings: [MirrorFinding]) {
        let others = findings.count > 1 ? " (`martlet mirror status \(source.name)` lists \(findings.count - 1) more)" : ""
        let first = ImportRemedies.adapt(findings, to: source.link).first
        let problem = first.map { NodeProblem(kind, "mirror \(source.name): \($0.text)\(others)", remedy: $0.remedy) }
        problems.set("\(kind.rawValue) \(source.name)", problem)
    }
}
