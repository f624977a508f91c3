/// Decides how many threads run the loops. Each further thread costs wake-ups and makes batches smaller, so one does all the work for as
/// long as it can.
struct ThreadDemand {
    /// The threads double when each uses this share of a processor. The second thread costs the most, so it comes later.
    private static let busyShare = (alone: 0.9, together: 0.8)
    /// They shrink to the number at which each would use at most this share, once that has been enough for `calmSamples`.
    private static let calmShare = 0.6
    private static let calmSamples = 3

    private let threadsMax: Int
    private(set) var threads = 1
    private var calm = 0

    init(threadsMax: Int) { self.threadsMax = max(1, threadsMax) }

    /// - Parameters:
    ///   - processors: the CPU time of all threads since the last sample, divided by the time that has passed.
    ///   - hasBacklog: some loop has been waiting all that time. With little CPU time, the threads are blocked in system calls.
    mutating func sample(processors: Double, hasBacklog: Bool) {
        if hasBacklog || processors >= (threads == 1 ? Self.busyShare.alone : Double(threads) * Self.busyShare.together) {
            threads = min(threadsMax, threads * 2)
            calm = 0
            return
        }
        let enough = max(1, Int((processors / Self.calmShare).rounded(.up)))
        calm = enough < threads ? calm + 1 : 0
        if calm == Self.calmSamples {
            threads = enough
            calm = 0
        }
    }
}
