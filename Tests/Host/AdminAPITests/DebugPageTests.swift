import TestTraits
import Testing

@testable import AdminAPI

/// No test here takes a profile: its signals would interrupt the other tests of this process.
@Suite(.realTime) struct DebugPageTests {
    @Test func theRecentLogKeepsTheNewestWholeLines() {
        let log = RecentLog(bytesMax: 10)
        for line in ["one\n", "two\n", "three\n"] { log.append(line) }
        #expect(log.text == "two\nthree\n")
    }

    @Test func aProfileNeedsALengthInRange() async throws {
        let node = try TestNode()
        for query in ["seconds=0", "seconds=61", "seconds=", "debug=1&seconds=1.5"] {
            let response = await node.ask("/debug/pprof/profile?\(query)")
            #expect(response.status == 400 && response.text.contains("from 1 to 60"), "\(query)")
        }
        try await node.close()
    }
}
