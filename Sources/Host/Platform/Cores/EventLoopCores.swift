package import Environment
package import NIOCore
import Synchronization

/// A node's cores: each is an event loop of its ``LoopPool``.
///
/// A turn runs on the core's loop after the currently readable sockets have been read, so one turn serves all of them, up to 32. All
/// wake-ups before a turn, from any thread, are coalesced into one task on the loop.
package final class EventLoopCores: CoreHost {
    package let pool: LoopPool
    private let connections = Atomic(0)
    private let cores: [Core]

    /// Starts the threads. ``start(_:)`` creates the bodies.
    /// - Parameter count: at least 1.
    package init(count: Int, clock: any Environment.Clock = MachineClock()) {
        invariant(count > 0, "a node must have at least one core")
        pool = LoopPool(cores: count, processors: ContainerLimits.current().processors)
        cores = pool.cores.enumerated().map { Core(index: $0, loop: $1, clock: clock) }
    }

    package var coreCount: Int { cores.count }

    /// Creates the cores' bodies at the same time, each on its loop. No turn runs before all exist. Call it once, and not from a loop.
    package func start(_ makeBody: @escaping @Sendable (_ core: Int) throws -> any CoreBody) async throws {
        let creations = cores.map { core in core.loop.submit { core.bind(try makeBody(core.index)) } }
        for result in try await EventLoopFuture.whenAllComplete(creations, on: pool.connector).get() { try result.get() }
        for core in cores { try await core.loop.submit { core.start() }.get() }
    }

    package func wake(core: Int) { cores[core].wake() }

    package var sharesOneThread: Bool { pool.threadsWanted == 1 }

    /// Reports that a socket of the core has been read. Call it only on that core's loop.
    package func hasRead(core: Int) { cores[core].hasRead() }

    /// The body of a core; nil before ``start(_:)``. Only on that core's loop.
    package func body(of core: Int) -> (any CoreBody)? { cores[core].body }

    /// The loop of a core.
    package func loop(of core: Int) -> any EventLoop { cores[core].loop }

    /// The core that runs on `loop`; nil if there is none.
    package func core(of loop: any EventLoop) -> Int? { cores.firstIndex { $0.loop === loop } }

    /// The loop for a new client connection. The cores take turns.
    package func nextLoop() -> PooledLoop { cores[connections.add(1, ordering: .relaxed).oldValue % cores.count].loop }

    /// Stops the turns, then the threads. Sockets on the loops are closed.
    package func shutdown() async throws {
        for core in cores { try await core.loop.submit { core.stop() }.get() }
        try await pool.shutdown()
    }
}
