/// The results of one committer, or of all of them merged.
struct CommitResult: Sendable {
    var commits = 0
    var failed = 0
    var retries = 0
    var firstError: String?
    var latencies = LatencyHistogram()

    mutating func merge(_ other: CommitResult) {
        commits += other.commits
        failed += other.failed
        retries += other.retries
        firstError = firstError ?? other.firstError
        latencies.merge(other.latencies)
    }
}
