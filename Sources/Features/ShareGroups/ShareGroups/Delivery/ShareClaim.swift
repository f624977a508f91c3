import KafkaProtocol
import ShareDelivery
import Synchronization

/// An error of one partition or of a whole request, with its message for the client.
struct ShareFailure: Error, Sendable {
    var code: ErrorCode
    var message: String?

    init(_ code: ErrorCode, _ message: String? = nil) {
        self.code = code
        self.message = message
    }

    static let notLeader = ShareFailure(.notLeaderOrFollower)
    static let noStateMessage =
        "This server does not host this topic-partition for the share group: no member is assigned it, or the group was deleted"
}

/// A ShareFetch request as its partitions see it. They acquire records from one allowance, on any core.
///
/// A partition serves its claims in order, so a new record wakes one of a thousand waiting fetches. Closing a claim cancels it everywhere
/// without a message.
final class ShareClaim: Sendable {
    /// What a partition reports to the fetch.
    enum Report: Sendable {
        /// The partition has nothing more now, and keeps the claim.
        case waiting
        /// The fetch must not wait any longer.
        case interrupted
        case failed(ShareFailure)
        /// Follows each successful ``ShareClaim/acquire(isIsolated:_:)``. nil: the node turned out not to lead any more.
        case granted(Acquisition?)
    }

    private struct State {
        var allowance: FetchAllowance
        var isClosed = false
        var grants = 0
    }

    let group: Name
    let holder: LockHolder
    /// The fetch's core, and its number there.
    let home: (core: Int, fetch: UInt64)
    private let needsIsolation: Bool
    /// Set if the session keeps track of its idle partitions.
    let session: IdleSharePartitions.Address?
    private let state: Mutex<State>

    init(
        group: Name, holder: LockHolder, home: (core: Int, fetch: UInt64), session: IdleSharePartitions.Address?, allowance: FetchAllowance
    ) {
        self.group = group
        self.holder = holder
        self.home = home
        needsIsolation = allowance.reservesLastDelivery
        self.session = session
        state = Mutex(State(allowance: allowance))
    }

    /// nil if the fetch takes no more records.
    var allowance: FetchAllowance? { state.withLock { $0.isClosed || $0.allowance.isUsedUp ? nil : $0.allowance } }

    /// - Parameter isIsolated: the member has no records from any node, so it may get a last delivery.
    func acquire(isIsolated: Bool, _ body: (inout FetchAllowance) -> Acquisition) -> Acquisition {
        state.withLock { state in
            guard !state.isClosed else { return Acquisition() }
            state.allowance.reservesLastDelivery = needsIsolation && !isIsolated
            let taken = body(&state.allowance)
            if !taken.ranges.isEmpty { state.grants += 1 }
            return taken
        }
    }

    /// Charges records that another node has acquired.
    /// - Returns: how many of them the fetch may keep.
    func charge(_ taken: Acquisition, isAlone: Bool) -> Int {
        state.withLock { $0.allowance.charge(records: taken.recordCount, bytes: taken.byteCount, isAlone: isAlone) }
    }

    /// - Returns: the number of ``Report/granted(_:)`` reports that the fetch gets in all.
    func close() -> Int {
        state.withLock { state in
            state.isClosed = true
            return state.grants
        }
    }
}
