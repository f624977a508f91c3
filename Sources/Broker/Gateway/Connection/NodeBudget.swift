package import Environment
import Synchronization

/// The memory for requests on all connections of a node (`ConnectionLimits.nodeRequestBytesInFlightMax`), and each client's share of it.
/// Any thread.
///
/// At the limit the node starts only small requests of clients that hold little memory. The other connections resume at half of the limit.
/// Incomplete requests never stop complete ones from using that half: ``PartialFrames`` limits them.
package final class NodeBudget: Sendable {
    private struct Shares {
        var byKey: [ClientKey: (share: ClientShare, users: Int)] = [:]
        var created = 0
    }

    package let bytesMax: Int
    /// The memory for unsent responses.
    let responses: SharedLimit
    let offenders = OffenderLog()
    /// Bytes of complete requests.
    private let used = Atomic<Int>(0)
    /// The part of `used` by which clients exceed `littleBytes`.
    private let excess = Atomic<Int>(0)
    /// Bytes received of incomplete requests.
    private let partial = Atomic<Int>(0)
    private let partialFrames: Mutex<PartialFrames>
    private let shares = Mutex(Shares())
    private let hasWaiters = Atomic<Bool>(false)
    private let wakeCount = Atomic<Int>(0)
    private let cores: any CoreHost

    ///
    /// - Parameter cores: woken when waiting connections may resume.
    package init(bytesMax: Int, responseBytesMax: Int = ConnectionLimits().nodeAnswerBytesMax, cores: any CoreHost) {
        self.bytesMax = max(1, bytesMax)
        responses = SharedLimit(responseBytesMax, cores: cores.coreCount)
        self.cores = cores
        partialFrames = Mutex(PartialFrames(bytesMax: bytesMax / 2))
    }

    /// Bytes of the requests in flight, and bytes received of incomplete ones.
    package var bytesUsed: Int { used.load(ordering: .relaxed) + partial.load(ordering: .relaxed) }
    /// Whether any client may start another request.
    var hasRoom: Bool { bytesUsed < bytesMax || isRelieved }
    /// Whether the connections that paused for memory may resume.
    var isRelieved: Bool { used.load(ordering: .sequentiallyConsistent) <= bytesMax / 2 }
    /// Changes whenever a waiting connection may be able to resume.
    var wakes: Int { wakeCount.load(ordering: .sequentiallyConsistent) }

    /// A client that holds less than this is served while the budget is full...
    private var littleBytes: Int { bytesMax / 32 }
    /// ...until all clients together, each counted with `littleBytes` at most, hold this much.
    private var reserveBytes: Int { bytesMax / 4 }

    // MARK: Clients

    /// The client's share. Every call needs a call of ``leave(_:)``.
    func join(_ key: ClientKey) -> ClientShare {
        shares.withLock { shares in
            var entry = shares.byKey[key] ?? (share: ClientShare(key: key, number: shares.created), users: 0)
            if entry.users == 0 { shares.created += 1 }
            entry.users += 1
            shares.byKey[key] = entry
            return entry.share
        }
    }

    func leave(_ share: ClientShare) {
        shares.withLock { shares in
            shares.byKey[share.key]?.users -= 1
            if shares.byKey[share.key]?.users == 0 { shares.byKey[share.key] = nil }
        }
    }

    // MARK: Complete requests

    /// Whether the client may read a request of this length although the budget is full.
    func hasReserve(for share: ClientShare, length: Int) -> Bool {
        length <= littleBytes && share.bytes.load(ordering: .sequentiallyConsistent) < littleBytes
            && used.load(ordering: .relaxed) - excess.load(ordering: .relaxed) < reserveBytes
    }

    func holdsLittle(_ share: ClientShare) -> Bool { share.bytes.load(ordering: .relaxed) < littleBytes }

    /// Whether the client alone holds more than half of the budget.
    func isFilled(by share: ClientShare) -> Bool { share.bytes.load(ordering: .relaxed) > bytesMax / 2 }

    /// Always succeeds, even beyond the limit. Otherwise a request that is larger than the limit could never be served.
    func take(_ bytes: Int, for share: ClientShare) {
        used.wrappingAdd(bytes, ordering: .relaxed)
        let (before, after) = share.bytes.wrappingAdd(bytes, ordering: .relaxed)
        if after > littleBytes { excess.wrappingAdd(after - max(before, littleBytes), ordering: .relaxed) }
    }

    func give(_ bytes: Int, for share: ClientShare) {
        let (before, after) = share.bytes.wrappingSubtract(bytes, ordering: .sequentiallyConsistent)
        let excessGiven = max(0, before - max(after, littleBytes))
        if excessGiven > 0 { excess.wrappingSubtract(excessGiven, ordering: .relaxed) }
        let (was, left) = used.wrappingSubtract(bytes, ordering: .sequentiallyConsistent)
        invariant(left >= 0 && after >= 0, "a request's bytes must be released only once")
        guard hasWaiters.load(ordering: .sequentiallyConsistent) else { return }
        let reserved = left - excess.load(ordering: .relaxed)
        let relievesNode = was > bytesMax / 2 && left <= bytesMax / 2
        let relievesClient = before >= littleBytes && after < littleBytes
        let relievesReserve = reserved < reserveBytes && reserved + bytes - excessGiven >= reserveBytes
        if relievesNode || relievesClient || relievesReserve { wakeWaiters() }
    }

    // MARK: Incomplete requests

    /// A connection may always receive this much of a request, so that small requests never wait for the large ones of others.
    var freeFrameBytes: Int { min(16 << 10, bytesMax / 128) }

    func addPartial(_ bytes: Int) { partial.wrappingAdd(bytes, ordering: .relaxed) }

    /// Records an incomplete request of more than ``freeFrameBytes``.
    func holdFrame(_ bytes: Int, of length: Int, on id: ConnectionID, for share: ClientShare) -> PartialFrames.Verdict {
        let (verdict, freesOthers) = partialFrames.withLock { $0.hold(bytes, of: length, on: id, for: share.key) }
        if freesOthers { wakeWaiters() }
        return verdict
    }

    func releaseFrame(on id: ConnectionID, isComplete: Bool) {
        if partialFrames.withLock({ $0.release(id, isComplete: isComplete) }) { wakeWaiters() }
    }

    func frameBlocksOthers(on id: ConnectionID) -> Bool { partialFrames.withLock { $0.blocksOthers(id) } }

    func frameProgress(around id: ConnectionID) -> Int { partialFrames.withLock { $0.progress(around: id) } }

    // MARK: Waiting

    /// Requests a wake-up of all cores when memory next becomes available. The caller must then check again, as that may just have
    /// happened.
    func awaitRelief() { hasWaiters.store(true, ordering: .sequentiallyConsistent) }

    private func wakeWaiters() {
        guard hasWaiters.exchange(false, ordering: .sequentiallyConsistent) else { return }
        wakeCount.wrappingAdd(1, ordering: .sequentiallyConsistent)
        for core in 0..<cores.coreCount { cores.wake(core: core) }
    }
}
