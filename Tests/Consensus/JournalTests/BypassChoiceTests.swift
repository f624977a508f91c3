import Environment
import Testing

@testable import Journal

@Suite struct BypassChoiceTests {
    private struct Load {
        var choice = BypassChoice()
        var now = Instant.origin

        /// Flushes 1 MB at a time, on a disk that carries the given MB/s on each path.
        /// - Returns: the MB/s reached.
        @discardableResult
        mutating func run(seconds: Int, bypass: Int, journal: Int, isMedium: Bool = true, pause: Duration = .zero) -> Double {
            let deadline = now + .seconds(seconds)
            var flushes = 0
            while now < deadline {
                let end = now + .microseconds(1_000_000 / (choice.bypassesMedium ? bypass : journal))
                choice.noteFlush(bytes: 1_000_000, mediumBytes: isMedium ? 1_000_000 : 0, from: now, to: end)
                now = end + pause
                flushes += 1
            }
            return Double(flushes) / Double(seconds)
        }
    }

    @Test(arguments: [(16, 47), (97, 131), (97, 60), (120, 61)])
    func aSaturatedDiskCarriesNearlyWhatItsFasterPathDoes(bypass: Int, journal: Int) {
        var load = Load()
        let first = load.run(seconds: 60, bypass: bypass, journal: journal)
        let afterSwap = load.run(seconds: 60, bypass: journal, journal: bypass)
        #expect(first >= 0.9 * Double(max(bypass, journal)))
        #expect(afterSwap >= 0.8 * Double(max(bypass, journal)))
    }

    @Test func onlyMediumAppendsOnASaturatedDiskLeaveTheBypass() {
        var load = Load()
        load.run(seconds: 5, bypass: 16, journal: 47, pause: .milliseconds(100))
        #expect(load.choice.bypassesMedium)
        load = Load()
        load.run(seconds: 5, bypass: 16, journal: 47, isMedium: false)
        #expect(load.choice.bypassesMedium)
    }

    @Test func theBypassReturnsSoonForALightLoad() {
        var load = Load()
        load.run(seconds: 5, bypass: 16, journal: 47)
        #expect(!load.choice.bypassesMedium)
        load.run(seconds: 20, bypass: 16, journal: 47, pause: .seconds(1))
        #expect(load.choice.bypassesMedium)
    }

    @Test func theBypassReturnsLongAfterTheDiskWasSaturated() {
        var load = Load()
        load.run(seconds: 5, bypass: 16, journal: 47)
        load.run(seconds: 500, bypass: 16, journal: 47, pause: .milliseconds(100))
        #expect(!load.choice.bypassesMedium)
        load.run(seconds: 200, bypass: 16, journal: 47, pause: .milliseconds(100))
        #expect(load.choice.bypassesMedium)
    }
}
