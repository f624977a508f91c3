package import Dispatch
import Glibc
package import NIOCore
import Synchronization

/// An event loop without a thread of its own. Any thread of its ``LoopPool`` may run it, but only one at a time.
package final class PooledLoop: EventLoop {
    private struct Sockets {
        var channels: [UInt64: PooledChannel] = [:]
        /// Numbers are not reused, so a late event of a closed socket reaches no other.
        var nextNumber: UInt64 = 0
    }

    private let index: Int
    private let scheduler: LoopScheduler
    /// The thread that is running the loop, or 0.
    private let thread = Atomic<pthread_t>(0)
    private let sockets = Mutex(Sockets())
    private let backlog = Mutex(ReadBacklog<PooledChannel>())

    init(_ index: Int, scheduler: LoopScheduler) {
        self.index = index
        self.scheduler = scheduler
    }

    func run(_ work: inout LoopWork) {
        thread.store(pthread_self(), ordering: .relaxed)
        for event in work.events { sockets.withLock { $0.channels[event.socket] }?.handle(event) }
        for job in work.jobs { job.run() }
        work.events.removeAll(keepingCapacity: true)
        work.jobs.removeAll(keepingCapacity: true)
        thread.store(0, ordering: .relaxed)
    }

    /// A cheaper ``scheduleTask(deadline:_:)``, without a promise.
    func setTimer(at deadline: NIODeadline, _ task: @escaping @Sendable (_ isDue: Bool) -> Void) -> LoopTimer {
        let timer = LoopTimer(loop: index, deadline: deadline, task)
        scheduler.add(timer)
        return timer
    }

    func cancel(_ timer: LoopTimer) { scheduler.cancel(timer) }

    // MARK: Sockets

    /// Creates a channel for the socket on this loop. May be called from any thread.
    /// - Parameter prepare: adds the handlers, before the channel becomes active. If it throws, the channel is closed with the error.
    package func adopt(
        _ socket: ConnectedSocket, buffers: PooledChannel.Buffers, prepare: @escaping @Sendable (PooledChannel) throws -> Void
    ) {
        execute { [self] in
            let number = sockets.withLock { sockets in
                sockets.nextNumber += 1
                return sockets.nextNumber
            }
            let channel = PooledChannel(socket, buffers: buffers, on: self)
            sockets.withLock { $0.channels[number] = channel }
            channel.closeFuture.whenComplete { [self] _ in sockets.withLock { $0.channels[number] = nil } }
            do {
                try prepare(channel)
                if socket.isOpen { try scheduler.poller.watch(socket.descriptor, as: number, of: index) }
                channel.activate()
            } catch {
                channel.fail(error)
            }
        }
    }

    /// Calls the channel's ``PooledChannel/resumeReading()`` after those that already wait.
    func scheduleRead(of channel: PooledChannel) {
        if backlog.withLock({ $0.add(channel, at: .now()) }) { execute(readSlice) }
    }

    private func readSlice() {
        var now = NIODeadline.now()
        let end = backlog.withLock { $0.endOfSlice(beginningAt: now) }
        while now < end, let channel = backlog.withLock({ $0.take() }) {
            channel.resumeReading()
            now = .now()
        }
        if backlog.withLock({ $0.endSlice(at: now) }) { execute(readSlice) }
    }

    /// Closes all sockets, without waiting for their handlers.
    func closeChannels() {
        execute { [self] in
            for channel in sockets.withLock({ Array($0.channels.values) }) { channel.closeSocket() }
        }
    }

    // MARK: EventLoop

    package var inEventLoop: Bool { thread.load(ordering: .relaxed) == pthread_self() }

    package func execute(_ task: @escaping @Sendable () -> Void) { scheduler.post(LoopWork.Job(run: task), to: index) }

    @discardableResult
    package func scheduleTask<T>(deadline: NIODeadline, _ task: @escaping @Sendable () throws -> T) -> Scheduled<T> {
        let promise = makePromise(of: T.self)
        let timer = setTimer(at: deadline) { isDue in
            promise.assumeIsolated().completeWith(isDue ? Result(catching: task) : .failure(EventLoopError.shutdown))
        }
        // Weak, because a handler keeps the result, and the timer's task keeps the handler.
        return Scheduled(promise: promise) { [scheduler, weak timer] in if let timer { scheduler.cancel(timer) } }
    }

    @discardableResult
    package func scheduleTask<T>(in delay: TimeAmount, _ task: @escaping @Sendable () throws -> T) -> Scheduled<T> {
        scheduleTask(deadline: .now() + delay, task)
    }

    /// Only the whole pool can be shut down.
    package func shutdownGracefully(queue: DispatchQueue, _ callback: @escaping @Sendable ((any Error)?) -> Void) {
        queue.async { callback(EventLoopError.unsupportedOperation) }
    }
}
