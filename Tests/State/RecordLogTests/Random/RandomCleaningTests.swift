import RecordLog
import TestTraits
import Testing

@Suite struct RandomCleaningTests {
    @Test(.slow) func theLastRecordOfEachKeyStaysWhateverTheDiskDoes() {
        var saved: Int64 = 0
        var tombstonesGone = 0
        for seed in Seeds.chosen(smoke: 0..<60) {
            do {
                let run = try CleaningRun(seed: seed)
                do {
                    try run.run(steps: 200)
                } catch {
                    throw Violation("\(error)\n\(run.trace.suffix(20).joined(separator: "\n"))")
                }
                saved += run.saved
                tombstonesGone += run.tombstonesGone
            } catch {
                Issue.record("\(error)\nrepeat: MARTLET_SEEDS=\(seed)..\(seed) swift test --filter \(#function)")
            }
        }
        #expect(saved > 0 && tombstonesGone > 0)
    }
}
