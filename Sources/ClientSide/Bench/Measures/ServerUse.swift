/// The CPU time and memory that a server process used for a number of records.
package struct ServerUse: Sendable, Codable, Hashable {
    package var pid: Int32
    package var cpuSeconds: Double
    package var cpuSecondsUser: Double
    package var cpuSecondsSystem: Double
    package var cpuSecondsPerMillionRecords: Double
    /// Anonymous resident memory before and after, in mebibytes.
    package var rssAnonMiBBefore: Double
    package var rssAnonMiB: Double

    init(pid: Int32, before: ProcessMeter.Sample, after: ProcessMeter.Sample, records: Int) {
        self.pid = pid
        cpuSeconds = rounded(after.cpuSeconds - before.cpuSeconds, 3)
        cpuSecondsUser = rounded(after.userSeconds - before.userSeconds, 3)
        cpuSecondsSystem = rounded(after.systemSeconds - before.systemSeconds, 3)
        cpuSecondsPerMillionRecords = records > 0 ? rounded((after.cpuSeconds - before.cpuSeconds) * 1e6 / Double(records), 4) : 0
        rssAnonMiBBefore = rounded(Double(before.anonymousBytes) / 1_048_576, 1)
        rssAnonMiB = rounded(Double(after.anonymousBytes) / 1_048_576, 1)
    }
}
