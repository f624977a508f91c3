import Environment
import Testing

@testable import Node

struct SlowSyncsTests {
    @Test func aSlowDiskIsLoggedAtOnceAndThenOnceAMinute() {
        var syncs = SlowSyncs()
        let start = Instant.origin + .seconds(100)
        #expect(syncs.note(.milliseconds(1200), at: start)?.hasPrefix("the disk took 1200 ms") == true)
        #expect(syncs.note(.milliseconds(3000), at: start + .seconds(10)) == nil)
        #expect(syncs.note(.milliseconds(1100), at: start + .seconds(59)) == nil)
        let later = syncs.note(.milliseconds(1000), at: start + .seconds(60))
        for words in ["the disk took 1000 ms", "3 slow syncs", "3000 ms"] { #expect(later?.contains(words) == true) }
    }
}
