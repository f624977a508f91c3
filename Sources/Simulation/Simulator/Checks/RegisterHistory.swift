/// Records the reads and writes of one register, and checks that they are linearizable.
///
/// Each value is written at most once, which makes the check easy (Gibbons and Korach, "Testing shared memories", 1997). A value's write
/// and its reads must be adjacent in the linear order, so each value has a zone between its earliest response and its latest request. If
/// the response comes first, the zone is forward: the register held the value throughout. Otherwise it is backward: the register held the
/// value at some point in it. A history is linearizable if no read precedes its write, no two forward zones overlap, and no backward zone
/// lies within a forward one.
struct RegisterHistory: Sendable {
    /// The value before the first write.
    static let initial: Int64 = -1

    private struct Cluster {
        var written: (invoked: Int64, answered: Int64)
        /// The latest request time and the earliest response time among the value's reads.
        var reads: (lastRequestNumber: Int64, firstAnswer: Int64)?

        var firstAnswer: Int64 { min(written.answered, reads?.firstAnswer ?? .max) }
        var lastRequestNumber: Int64 { max(written.invoked, reads?.lastRequestNumber ?? .min) }
        var isForward: Bool { firstAnswer < lastRequestNumber }
    }

    private var clusters: [Int64: Cluster] = [initial: Cluster(written: (.min, .min), reads: nil)]
    private var neverWritten: [Int64] = []
    private var beforeItsWrite: [Int64] = []

    /// Records a write. If `answered` is nil, the write may take effect at any time after `invoked`, or never. Call this again once the
    /// response arrives. A rejected write is not part of the history.
    mutating func wrote(_ value: Int64, invoked: Int64, answered: Int64?) {
        let written = (invoked, answered ?? .max)
        if clusters[value] != nil { clusters[value]?.written = written } else { clusters[value] = Cluster(written: written, reads: nil) }
    }

    /// Removes a write that was definitely rejected.
    mutating func refused(_ value: Int64) {
        if clusters[value]?.reads != nil { neverWritten.append(value) }
        clusters[value] = nil
    }

    /// - Parameter writesRepeat: a write may take effect several times until it is answered, because a node retries it. Then only a read
    ///   that begins after the response says when the value held.
    mutating func read(_ value: Int64, invoked: Int64, answered: Int64, writesRepeat: Bool = false) {
        guard let cluster = clusters[value] else { return neverWritten.append(value) }
        if answered < cluster.written.invoked { beforeItsWrite.append(value) }
        if writesRepeat, invoked < cluster.written.answered { return }
        let known = cluster.reads
        clusters[value]?.reads = (max(invoked, known?.lastRequestNumber ?? .min), min(answered, known?.firstAnswer ?? .max))
    }

    /// Describes a violation of linearizability; nil if there is none.
    var contradiction: String? {
        if let value = neverWritten.first { return "\(value) was read, and nobody wrote it" }
        if let value = beforeItsWrite.first { return "\(value) was read before anybody asked to write it" }
        // A write without a response that nobody read may never have happened.
        let relevant = clusters.filter { $0.value.written.answered != .max || $0.value.reads != nil }
        let forward = relevant.filter(\.value.isForward).sorted { ($0.value.firstAnswer, $0.key) < ($1.value.firstAnswer, $1.key) }
        for (one, other) in zip(forward, forward.dropFirst()) where other.value.firstAnswer < one.value.lastRequestNumber {
            return "\(one.key) held until \(one.value.lastRequestNumber), and \(other.key) from \(other.value.firstAnswer) on"
        }
        for (value, cluster) in relevant.filter({ !$0.value.isForward }).sorted(by: { $0.key < $1.key }) {
            // Forward zones do not overlap, so only the last one that begins before this zone can contain it.
            guard let holder = forward.last(where: { $0.value.firstAnswer < cluster.lastRequestNumber }) else { continue }
            if cluster.firstAnswer < holder.value.lastRequestNumber {
                return
                    "\(value) was written and read between \(cluster.lastRequestNumber) and \(cluster.firstAnswer), while \(holder.key) held"
            }
        }
        return nil
    }
}
