import Environment
import Glibc
import Synchronization
import Testing

@testable import NodeServer

struct LogQueueTests {
    /// An output whose thread runs only when the test lets it.
    private final class StalledLogOutput: Lane {
        private let jobs = Mutex<[@Sendable () -> Void]>([])
        private let text = Mutex("")

        func run(_ job: @escaping @Sendable () -> Void) { jobs.withLock { $0.append(job) } }

        func write(_ line: String) throws {
            guard !line.contains("!") else { throw LogOutput.Failure(description: "the disk is full") }
            text.withLock { $0 += line }
        }

        /// Has no room for "b", and marks what it writes by upper case.
        func writeAtOnce(_ line: String) -> Bool {
            if line != "b" { text.withLock { $0 += line.uppercased() } }
            return line != "b"
        }

        /// Returns what the waiting jobs write.
        func resume() -> String {
            for job in jobs.withLock({ exchange(&$0, with: []) }) { job() }
            return text.withLock { exchange(&$0, with: "") }
        }
    }

    @Test func onlyTheWorkerThreadWritesToAFile() throws {
        let file = try #require(tmpfile())
        defer { fclose(file) }
        #expect(!LogOutput.appendAtOnce("a\n", to: fileno(file), unreadPercentMax: 50))
        #expect(lseek(fileno(file), 0, SEEK_END) == 0)
    }

    @Test func aLineIsWrittenAtOnceUnlessItWouldWaitOrOvertake() {
        let output = StalledLogOutput()
        let queue = LogQueue(bytesMax: 3, lane: output, writeAtOnce: { output.writeAtOnce($0) }, write: { try output.write($0) })
        for _ in 0..<2 {
            for line in ["a", "b", "c"] { queue.append(line) { "(\($0) lost)" } }
            #expect(output.resume() == "Abc")
        }
    }

    @Test(arguments: [("abc", "abc"), ("abcde", "(2 lost)cde"), ("a!c", "a(1 lost)c"), ("ab!de", "(3 lost)de")])
    func aStalledLogKeepsItsNewestLinesAndCountsTheOthers(lines: String, expected: String) {
        let output = StalledLogOutput()
        let queue = LogQueue(bytesMax: 3, lane: output, writeAtOnce: { _ in false }, write: { try output.write($0) })
        for _ in 0..<2 {
            for line in lines { queue.append(String(line)) { "(\($0) lost)" } }
            #expect(output.resume() == expected)
        }
    }
}
