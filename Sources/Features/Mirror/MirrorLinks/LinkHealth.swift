import ClusterMetadata
import Environment
import Mirror
import PeerCalls

/// Turns what is stuck in one link into health problems of this node.
final class LinkHealth {
    private let source: LinkSource
    private let topics: TopicFollower
    private let access: AccessFollower
    private let groups: GroupFollower
    private let phases: PhaseDriver
    private let problems: NodeProblems
    private let watch: JobWatch
    /// For what never ends by itself.
    private let blockers: JobWatch
    /// For groups that wait for their members to leave the source.
    private let moves: JobWatch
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
        watch = source.context.node.environment.watch(.mirror, patience: source.context.limits.stallMax)
        blockers = source.context.node.environment.watch(.mirror, patience: .zero)
        moves = source.context.node.environment.watch(.mirror, patience: source.context.limits.groupWaitMax)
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
        for kind in [NodeProblem.Kind.mirrorGroupStuck, .mirrorSourceWritten, .mirrorOpensAccess] { set(kind, []) }
        for subject in [sourceSubject, copySubject, groupsSubject] { watch.noteSuccess(of: subject) }
        blockers.noteSuccess(of: copySubject)
        moves.noteSuccess(of: groupsSubject)
    }

    private func publish(_ reports: [PartitionProgress]) {
        let context = source.context
        let troubled = reports.filter { $0.trouble != nil || $0.lateRecords > 0 }
        let findings = LinkFindings(link: source.name, topics: troubled.isEmpty ? [] : source.topics, progress: LinkProgress(troubled))
        let ofController = context.isController ? topics.findings + access.findings + phases.findings : []
        let outage = context.isController ? topics.outage : nil
        report(
            .mirrorSourceDown, outage.map { [findings.unreachable($0.reason)] } ?? [], of: sourceSubject, since: outage?.since, to: watch)
        let troubles = findings.timedTroubles
        let blocking = troubles.filter { $0.age == nil }.map(\.finding) + ofController.filter { $0.severity == .blocker }
        report(.mirrorStalled, blocking, of: copySubject, since: nil, to: blockers)
        let now = context.now
        let ofPartitions = troubles.compactMap { trouble in trouble.age.map { (finding: trouble.finding, since: now + (.zero - $0)) } }
        // A link has one such problem at a time.
        let failures = blocking.isEmpty ? (ofPartitions + groups.failures).sorted { $0.since < $1.since } : []
        report(.mirrorStalled, failures.map(\.finding), of: copySubject, since: failures.first?.since, to: watch)
        let words = LinkFindings(link: source.name, settings: source.link?.settings ?? LinkSettings(), inexactQueues: groups.inexactQueues)
        reportWaitingGroups(words)
        set(.mirrorGroupStuck, groups.onBothSides.compactMap(words.finding(about:)))
        set(.mirrorSourceWritten, findings.lateWrites)
        set(.mirrorOpensAccess, context.isController ? access.exposure : [])
    }

    /// A move that fails is overdue sooner than one that waits for members. Only one of the two is reported at a time.
    private func reportWaitingGroups(_ words: LinkFindings) {
        let waiting = groups.waiting
        let failed = waiting.filter(\.status.hasFailed)
        for (held, watch) in [(failed, watch), (failed.isEmpty ? waiting : [], moves)] {
            let findings = held.compactMap { words.finding(about: $0.status) }
            report(.mirrorGroupStuck, findings, of: groupsSubject, since: held.first?.since, to: watch)
        }
    }

    private var sourceSubject: JobSubject { .named("the source of mirror \(source.name)") }
    private var copySubject: JobSubject { .named("mirror \(source.name)") }
    private var groupsSubject: JobSubject { .named("the groups of mirror \(source.name)") }

    private func report(_ kind: NodeProblem.Kind, _ findings: [MirrorFinding], of subject: JobSubject, since: Instant?, to watch: JobWatch)
    {
        guard let problem = problem(kind, findings) else { return watch.noteSuccess(of: subject) }
        watch.noteFailure(of: subject, problem.text, since: since, as: problem)
    }

    /// For what applications cause, and the mirror only observes.
    private func set(_ kind: NodeProblem.Kind, _ findings: [MirrorFinding]) {
        problems.set("\(kind.rawValue) \(source.name)", problem(kind, findings))
    }

    private func problem(_ kind: NodeProblem.Kind, _ findings: [MirrorFinding]) -> NodeProblem? {
        let others = findings.count > 1 ? " (`martlet mirror status \(source.name)` lists \(findings.count - 1) more)" : ""
        let first = ImportRemedies.adapt(findings, to: source.link).first
        return first.map { NodeProblem(kind, "mirror \(source.name): \($0.text)\(others)", remedy: $0.remedy) }
    }
}
