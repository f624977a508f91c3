import Environment
package import NIOCore
import NIOPosix

/// A node's event loops, and the threads that they share. See the README.
package final class LoopPool: Sendable {
    /// One for each core.
    package let cores: [PooledLoop]
    /// Has the sockets to other nodes.
    package let peers: PooledLoop
    private let handOver: PooledLoop
    private let scheduler: LoopScheduler
    private let threads: [ThreadLane]
    private let connectorThread = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    /// Starts the threads.
    /// - Parameter processors: how many threads can be busy at a time.
    package init(cores count: Int, processors: Int) {
        let gathers = Array(repeating: false, count: count) + [true, true]
        // Even if all cores are blocked, a thread remains for the peers.
        let scheduler = LoopScheduler(LoopSchedule(RunQueue(gathers: gathers), threads: count + 1), poller: Poller(urgentLoop: count))
        let loops = gathers.indices.map { PooledLoop($0, scheduler: scheduler) }
        self.scheduler = scheduler
        cores = Array(loops[..<count])
        peers = loops[count]
        handOver = loops[count + 1]
        threads = (0...count).map { number in
            let thread = ThreadLane(name: "loops-\(number)")
            thread.run { scheduler.work(as: number, on: loops) }
            return thread
        }
        ThreadLane(name: "supervisor").run { scheduler.supervise(threadsMax: min(processors, count + 1)) }
    }

    /// An ordinary NIO loop, which listens and dials. Connected sockets leave it as a ``ConnectedSocket``.
    package var connector: any EventLoop { connectorThread.next() }

    /// How many threads the current load needs.
    package var threadsWanted: Int { scheduler.threadsWanted }

    /// Delays a job from a core until the other cores have had their turns. Only for a lane that has one job at a time, or the order could
    /// change.
    func gathering(_ lane: any Lane) -> any Lane { GatheringLane(lane: lane, cores: cores, handOver: handOver) }

    /// Closes all sockets, runs the waiting tasks, and stops the threads. Later tasks never run.
    package func shutdown() async throws {
        try await connectorThread.shutdownGracefully()
        for loop in cores + [peers] { loop.closeChannels() }
        scheduler.stop()
        for thread in threads { await withCheckedContinuation { done in thread.run { done.resume() } } }
    }

    private struct GatheringLane: Lane {
        let lane: any Lane
        let cores: [PooledLoop]
        let handOver: PooledLoop

        func run(_ job: @escaping @Sendable () -> Void) {
            if cores.contains(where: { $0.inEventLoop }) { handOver.execute { lane.run(job) } } else { lane.run(job) }
        }
    }
}
