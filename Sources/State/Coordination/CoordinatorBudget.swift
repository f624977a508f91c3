import KafkaProtocol
import Synchronization

/// The memory of all coordinator shards that a node leads. They share one limit, so a busy shard can use what the others do not. Any
/// thread.
///
/// Shards check and add in two steps. Each core can therefore exceed the limit by one request.
public final class CoordinatorBudget: Sendable {
    private struct State {
        var bytes = 0
        var bytesByOwner: [Name: Int] = [:]
    }

    /// Half of this, one user's share, holds a consumer group with the most metadata and assignments that the default limits allow.
    private static let bytesMin = 128 << 20

    let bytesMax: Int
    private let state = Mutex(State())

    public init(bytesMax: Int = .max) { self.bytesMax = bytesMax }

    /// The budget of a node with this `limits.memory.bytes-max`.
    public convenience init(recordBytesMax: Int) { self.init(bytesMax: max(Self.bytesMin, recordBytesMax)) }

    func usage(of owner: String?) -> (own: Int, total: Int) {
        state.withLock { state in
            guard let owner else { return (0, state.bytes) }
            return (state.bytesByOwner[Name(owner)] ?? 0, state.bytes)
        }
    }

    func add(_ change: Int, to owner: String?) {
        guard change != 0 else { return }
        state.withLock { state in
            state.bytes += change
            guard let owner else { return }
            let own = state.bytesByOwner[Name(owner), default: 0] + change
            state.bytesByOwner[Name(owner)] = own == 0 ? nil : own
        }
    }
}
