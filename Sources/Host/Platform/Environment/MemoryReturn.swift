/// Decides when to return free heap memory to the system after a burst. The allocator does not do that by itself.
///
/// A long burst shows in the memory that records use. A short one can begin and end between two checks, and shows only in the size of the
/// process.
package struct MemoryReturn: Sendable {
    /// The time between two calls of ``isDue(using:process:)``.
    package static let interval = Duration.seconds(5)
    /// A process that uses more CPU time in an interval is busy. It would soon allocate its free memory again.
    private static let idleTimeMax = interval / 5

    /// The amount that justifies a return. Returning memory takes time, and so does allocating it again.
    private let bytesMin: Int
    private var most = 0
    private var last = 0
    private var lastProcess: ProcessUsage?
    /// The smallest size of the process since the last return.
    private var smallest = 0

    package init(bytesMin: Int = 64 << 20) { self.bytesMin = bytesMin }

    /// - Parameter bytes: the memory that records use now.
    /// - Returns: whether a burst is over. The caller then returns the memory, and calls ``noteReturn(process:)``.
    package mutating func isDue(using bytes: Int, process: ProcessUsage?) -> Bool {
        defer {
            last = bytes
            lastProcess = process
        }
        most = max(most, bytes)
        if let process { smallest = min(smallest, process.anonymousBytes) }
        let hasFallenAndSettled = most - bytes >= bytesMin && bytes >= last
        guard hasFallenAndSettled || isIdleAfterGrowing(process) else { return false }
        most = bytes
        return true
    }

    /// What the process has after a return is in use, so only growth beyond that calls for another.
    package mutating func noteReturn(process: ProcessUsage?) { smallest = process?.anonymousBytes ?? 0 }

    private func isIdleAfterGrowing(_ process: ProcessUsage?) -> Bool {
        guard let process, let lastProcess, process.anonymousBytes - smallest >= bytesMin else { return false }
        let isStillGrowing = process.anonymousBytes - lastProcess.anonymousBytes > bytesMin / 16
        return !isStillGrowing && process.processorTime - lastProcess.processorTime <= Self.idleTimeMax
    }
}
