import ClusterHealth
import Environment
import PrometheusText

extension Metric {
    static let healthy = Metric(
        .gauge, "martlet_healthy",
        help: "1 if this node finds no problem in the cluster or in itself. The minimum over all nodes is 1 when all is well.")
    static let healthProblems = Metric(
        .gauge, "martlet_health_problems", "kind", "severity", "affected_node",
        help: "Problems that this node finds. A series exists only while its problem does. affected_node is empty for the whole cluster.")
    static let overdueJobs = Metric(
        .gauge, "martlet_job_overdue_seconds", "name", "subject", "error",
        help: "How long a recurring job has had work without a success, and its last error. A series exists only while the job is overdue, "
            + "for at most 20 subjects of each job.")
    static let limitUsage = Metric(
        .gauge, "martlet_limit_usage_ratio", "limit",
        help: "The used part of a limit on stored state, in the fullest shard or partition. The node reports limit_near from 0.8.")

    static let health = [healthy, healthProblems, overdueJobs, limitUsage]
}

extension MetricsText {
    private static let subjectsPerJobMax = 20
    private static let errorCharactersMax = 300

    mutating func write(_ jobs: RecurringJobs) {
        let overdue = jobs.overdue
        let listed = Job.allCases.flatMap { job in overdue.filter { $0.job == job }.prefix(Self.subjectsPerJobMax) }
        var written: Set<[String]> = []
        begin(.overdueJobs)
        for (entry, subject) in zip(listed, jobs.names(of: listed.map(\.subject))) {
            let labels = [entry.job.rawValue, subject, String((entry.cause ?? "").prefix(Self.errorCharactersMax))]
            // Several cores may have the same subject and error.
            if written.insert(labels).inserted { add(entry.age.milliseconds / 1000, labels[0], labels[1], labels[2]) }
        }
    }

    mutating func write(_ usages: [LimitUsage]) {
        begin(.limitUsage)
        for usage in usages { add(usage.ratio, usage.limit.name) }
    }

    mutating func write(_ verdict: HealthVerdict) {
        begin(.healthy)
        add(verdict.isWell ? 1 : 0)
        var counts: [[String]: Int] = [:]
        for problem in verdict.problems {
            counts[[problem.kind.rawValue, problem.severity.rawValue, problem.node.map { "\($0)" } ?? ""], default: 0] += 1
        }
        begin(.healthProblems)
        for (labels, count) in counts.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
            add(count, labels[0], labels[1], labels[2])
        }
    }
}
