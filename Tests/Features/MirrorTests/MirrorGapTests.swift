import Environment
import NIOCore
import Raft
import Testing

@testable import Mirror
@testable import Storage

/// A mirror's log after an unclean election that has lost entries in its middle.
@Suite struct MirrorGapTests {
    /// - Parameter log: `x` is a batch and `?` a lost one. `c` is a command of a mirror that copies, and `p` promotes it.
    @Test(arguments: [("x ? x", "x"), ("x ? x c x", "x"), ("x ? x p x", "x x p x"), ("x p ? x", "x p x"), ("p c x ? x", "p c x")])
    func aMirrorStopsAtAGapUnlessItWasPromoted(log: String, expected: String) throws {
        let mirror = try MirrorFixture()
        try mirror.enter(.copying)
        let words = log.split(separator: " ")
        let entries = try words.enumerated().filter { $1 != "?" }.map { place, word in
            var payload = try batch()
            payload.setInteger(Int64(words[..<place].count { $0 == "x" || $0 == "?" }), at: payload.readerIndex)
            if word != "x" { payload = MirrorCommand(MirrorProgress(word == "c" ? .copying : .promoted, version: 1)).frame.encoded }
            return LogEntry(index: LogIndex(UInt64(place + 1)), term: Term(1), kind: .normal, payload: payload)
        }
        let kept = try mirror.partition.bridgeGaps(in: entries, after: .zero).map { words[Int($0.index.rawValue) - 1] }
        #expect(kept.joined(separator: " ") == expected)
    }
}
