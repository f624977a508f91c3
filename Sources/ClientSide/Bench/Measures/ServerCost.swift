/// The CPU time and memory that a server process used for a number of operations of one kind.
package struct ServerCost: Sendable, Codable, Hashable {
    package var pid: Int32
    package var cpuSeconds: Double
    package var cpuSecondsUser: Double
    package var cpuSecondsSystem: Double
    /// Nil if no operations were counted.
    package var cpuMicrosecondsPerOperation: Double?
    /// Anonymous resident memory before and after, in mebibytes.
    package var rssAnonMiBBefore: Double
    package var rssAnonMiB: Double

    init(pid: Int32, before: ProcessMeter.Sample, after: ProcessMeter.Sample, operations: Int) {
        self.pid = pid
        cpuSeconds = rounded(after.cpuSeconds - before.cpuSeconds, 3)
        cpuSecondsUser = rounded(after.userSeconds - before.userSeconds, 3)
        cpuSecondsSystem = rounded(after.systemSeconds - before.systemSeconds, 3)
        cpuMicrosecondsPerOperation = operations > 0 ? rounded((after.cpuSeconds - before.cpuSeconds) * 1e6 / Double(operations), 2) : nil
        rssAnonMiBBefore = rounded(Double(before.anonymousBytes) / 1_048_576, 1)
        rssAnonMiB = rounded(Double(after.anonymousBytes) / 1_048_576, 1)
    }
}
