import Environment
import Testing

@Suite struct JobWatchTests {
    private let environment = ScriptedEnvironment()
    private let first = JobSubject.group(.firstPartition)
    private let second = JobSubject.group(RaftGroupID(RaftGroupID.firstPartition.rawValue + 1))

    private func texts(afterSeconds seconds: Int) -> [String] {
        environment.time.withLock { $0 = $0 + .seconds(seconds) }
        return environment.jobs.problems.map(\.text)
    }

    @Test func onlyTimeWithWorkAndWithoutASuccessCounts() {
        let watch = environment.watch(.retention, patience: .seconds(10))
        #expect(texts(afterSeconds: 100).isEmpty)
        watch.noteWork(on: first)
        #expect(texts(afterSeconds: 9).isEmpty)
        watch.noteSuccess(of: first)
        watch.noteWork(on: first)
        #expect(texts(afterSeconds: 9).isEmpty)
        watch.noteWork(on: first)
        #expect(texts(afterSeconds: 1) == ["the job retention has not succeeded for Raft group 4096 in 10 s: its attempt has not ended"])
        watch.forgetGroups { _ in false }
        #expect(texts(afterSeconds: 0).isEmpty)
    }

    @Test func partitionsShareAProblemThatNamesOneWithAnError() {
        let watch = environment.watch(.checkpoint, patience: .seconds(10))
        environment.jobs.namePartitions { Dictionary(uniqueKeysWithValues: $0.map { ($0, "orders-\($0.rawValue - 4096)") }) }
        watch.noteWork(on: first)
        watch.noteFailure(of: second, "an old error")
        #expect(texts(afterSeconds: 5).isEmpty)
        watch.noteFailure(of: second, "the last error")
        #expect(
            texts(afterSeconds: 5) == ["the job checkpoint has not succeeded for partition orders-1 in 10 s: the last error (and 1 more)"])
        withExtendedLifetime(watch) {}
    }

    @Test func aWatchThatIsReleasedReportsNothing() {
        var watch: JobWatch? = environment.watch(.mirror, patience: .zero)
        watch?.noteFailure(of: .named("mirror east"), "no route")
        withExtendedLifetime(watch) { #expect(texts(afterSeconds: 0).count == 1) }
        watch = nil
        #expect(texts(afterSeconds: 0).isEmpty)
    }
}
