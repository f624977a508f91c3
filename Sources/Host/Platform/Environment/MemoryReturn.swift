/// Decides when to return free heap memory to the system after a burst. The allocator does not do that by itself.
///
/// A long burst shows in the memory that records use. A short one can begin and end between two checks, and shows only in the size of the
/// process. Tables that expire show in neither, so a large process that is idle also returns memory at intervals.
package struct MemoryReturn: Sendable {
    /// The time between two calls of ``isDue(using:process:)``.
    package static let interval = Duration.seconds(5)
    /// A process that uses more CPU time in an interval is busy. It would soon allocate its free memory again.
    private static let idleTimeMax = interval / 5

    /// The checks between two returns that no burst has caused: five minutes.
    private static let checksBetweenReturns = 60

    /// The amount that justifies a return. Returning memory takes time, and so does allocating it again.
    private let bytesMin: Int
    private var most = 0
    private var last = 0
    private var lastProcess: ProcessUsage?
    /// The smallest size of the process since the last return.
    private var smallest = 0
    private var checksSinceReturn = 0

    package init(bytesMin: Int = 64 << 20) { self.bytesMin = bytesMin }

    /// - Parameter bytes: the memory that records use now.
    /// - Returns: whether a burst is over. The caller then returns the memory, and calls ``noteReturn(process:)``.
    package mutating func isDue(using bytes: Int, process: ProcessUsage?) -> Bool {
        defer {
            last = bytes
            lastProcess = process
        }
        checksSinceReturn += 1
        most = max(most, bytes)
        if let process { smallest = min(smallest, process.anonymousBytes) }
        let hasFallenAndSettled = most - bytes >= bytesMin && bytes >= last
        guard hasFallenAndSettled || isIdleAndMayShrink(process) else { return false }
        checksSinceReturn = 0
        most = bytes
        return true
    }

    /// What the process has after a return is in use, so only growth beyond that calls for another soon.
    package mutating func noteReturn(process: ProcessUsage?) { smallest = process?.anonymousBytes ?? 0 }

    private func isIdleAndMayShrink(_ process: ProcessUsage?) -> Bool {
        let inUse = checksSinceReturn < Self.checksBetweenReturns ? smallest : 0
        guard let process, let lastProcess, process.anonymousBytes - inUse >= bytesMin else { return false }
        let isStillGrowing = process.anonymousBytes - lastProcess.anonymousBytes > bytesMin / 16
        return !isStillGrowing && process.processorTime - lastProcess.processorTime <= Self.idleTimeMax
    }
}
