import DequeModule
public import NIOCore

/// Runs the handshakes of one event loop, one step at a time. A handshake costs as much as hundreds of requests, so after each step the
/// queue pauses for as long as the step took. A flood of new connections therefore takes at most half of a core.
final class HandshakeQueue: Sendable {
    private struct State {
        var waiting: Deque<any HandshakeStep> = []
        /// No step runs before this time.
        var resumption = NIODeadline.uptimeNanoseconds(0)
        /// Whether a step is running, or a timer is set for the next one.
        var isTaken = false
    }

    private let loop: any EventLoop
    private let state: NIOLoopBoundBox<State>

    init(loop: any EventLoop) {
        self.loop = loop
        state = NIOLoopBoundBox.makeBoxSendingValue(State(), eventLoop: loop)
    }

    /// Queues a step. It runs at once if the queue is empty and not pausing. Call it on the loop.
    func enter(_ step: any HandshakeStep) {
        state.value.waiting.append(step)
        if !state.value.isTaken { runNext() }
    }

    private func runNext() {
        let began = NIODeadline.now()
        if began >= state.value.resumption, let step = nextWanted() {
            state.value.isTaken = true
            step.run()
            state.value.isTaken = false
            let ended = NIODeadline.now()
            state.value.resumption = ended + (ended - began)
        }
        guard !state.value.waiting.isEmpty else { return }
        state.value.isTaken = true
        // Use a timer: a task would run before the loop polls its sockets again.
        loop.assumeIsolated().scheduleTask(deadline: state.value.resumption) {
            self.state.value.isTaken = false
            self.runNext()
        }
    }

    private func nextWanted() -> (any HandshakeStep)? {
        while let step = state.value.waiting.popFirst() {
            if step.isWanted { return step }
        }
        return nil
    }
}

/// The part of a handshake that can be done with the bytes received so far.
protocol HandshakeStep: AnyObject {
    /// False once the connection is gone.
    var isWanted: Bool { get }
    func run()
}

/// The queues of all loops of a group.
public struct HandshakeQueues: Sendable {
    private let queues: [ObjectIdentifier: HandshakeQueue]

    public init(_ loops: any EventLoopGroup) { self.init(Array(loops.makeIterator())) }

    package init(_ loops: [any EventLoop]) {
        queues = Dictionary(uniqueKeysWithValues: loops.map { (ObjectIdentifier($0), HandshakeQueue(loop: $0)) })
    }

    /// Nil for a loop of another group.
    subscript(loop: any EventLoop) -> HandshakeQueue? { queues[ObjectIdentifier(loop)] }
}
