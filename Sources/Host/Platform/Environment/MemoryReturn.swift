/// Decides when to return free heap memory to the system after a burst. The allocator does not do that by itself.
package struct MemoryReturn: Sendable {
    /// The drop in usage that justifies a return. Returning memory takes time, and so does allocating it again.
    private let bytesMin: Int
    private var most = 0
    private var last = 0

    package init(bytesMin: Int = 64 << 20) { self.bytesMin = bytesMin }

    /// Call it every few seconds.
    /// - Parameter bytes: the memory in use now.
    /// - Returns: whether a burst is over: usage is at least `bytesMin` below its peak since the last return, and has stopped falling.
    package mutating func isDue(using bytes: Int) -> Bool {
        let isSettled = bytes >= last
        last = bytes
        most = max(most, bytes)
        guard isSettled, most - bytes >= bytesMin else { return false }
        most = bytes
        return true
    }
}
