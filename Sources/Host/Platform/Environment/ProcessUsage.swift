import Glibc

/// What this process uses of the machine.
package struct ProcessUsage: Sendable {
    /// Resident memory, without mapped files.
    var anonymousBytes: Int
    /// The CPU time of all threads so far.
    var processorTime: Duration

    /// Nil where there is no `/proc`.
    package static func current() -> ProcessUsage? {
        // The second number counts all resident pages, and the third those of files.
        let pages = ContainerLimits.read("/proc/self/statm")?.split(separator: " ").prefix(3).compactMap { Int($0) }
        var time = timespec()
        guard let pages, pages.count == 3, clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time) == 0 else { return nil }
        return ProcessUsage(
            anonymousBytes: (pages[1] - pages[2]) * Int(getpagesize()), processorTime: .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec))
    }
}
