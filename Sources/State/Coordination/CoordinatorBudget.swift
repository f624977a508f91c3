package import Environment
import Synchronization

/// The memory of the shards of one coordinator that a node leads. They share one limit, so a busy shard can use what the others do not. Any
/// thread.
///
/// Shards check and add in two steps. Each core can therefore exceed the limit by one request.
public final class CoordinatorBudget: Sendable {
    /// Half of this, one user's share, holds a consumer group with the most metadata and assignments that the default limits allow.
    private static let bytesMin = 128 << 20

    let bytesMax: Int
    private let state = Mutex(OwnedBytes())

    public init(bytesMax: Int = .max) { self.bytesMax = bytesMax }

    /// The budget of a node with this `limits.memory.bytes-max`.
    public convenience init(recordBytesMax: Int) { self.init(bytesMax: max(Self.bytesMin, recordBytesMax)) }

    package func usage(as limit: StoredLimit) -> LimitUsage {
        let (own, total) = state.withLock { ($0.largest, $0.total) }
        return limit.usage(largestUser: own, total: total, of: bytesMax, in: "the node")
    }

    func usage(of owner: String?) -> (own: Int, total: Int) { state.withLock { $0.usage(of: owner) } }

    func add(_ change: Int, to owner: String?) { if change != 0 { state.withLock { $0.add(change, to: owner) } } }

    func subtract(_ shard: OwnedBytes) { state.withLock { $0.subtract(shard) } }
}
