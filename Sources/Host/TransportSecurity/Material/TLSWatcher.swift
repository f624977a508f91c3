public import Environment
public import NIOCore
import Synchronization

/// Polls certificate files, so that a change takes effect within a second.
public final class TLSWatcher: Sendable {
    private static let interval = TimeAmount.milliseconds(400)

    private let contexts: [TLSContexts]
    private let environment: any NodeEnvironment
    private let lane: any Lane
    /// Keeps polls from piling up on a slow disk.
    private let isLooking = Atomic<Bool>(false)

    /// - Parameter lane: the worker that reads the files. It must not be shared with slow work.
    public init(_ contexts: [TLSContexts], environment: any NodeEnvironment, lane: any Lane) {
        self.contexts = contexts
        self.environment = environment
        self.lane = lane
    }

    /// When the node's own certificates expire, by file.
    public var expiries: [String: WallTime] {
        Dictionary(contexts.map { ($0.files.certificate, $0.ownCertificate.notAfter) }, uniquingKeysWith: min)
    }

    /// Polls until the loop shuts down, starting now.
    public func start(on loop: any EventLoop) {
        loop.scheduleRepeatedTask(initialDelay: .zero, delay: Self.interval) { _ in self.look() }
    }

    /// Reads all files again, changed or not.
    public func forceReload() { lane.run { self.refresh(always: true) } }

    private func look() {
        guard !isLooking.exchange(true, ordering: .acquiringAndReleasing) else { return }
        lane.run {
            self.refresh(always: false)
            self.isLooking.store(false, ordering: .releasing)
        }
    }

    private func refresh(always: Bool) {
        for contexts in contexts {
            contexts.refresh(always: always, at: environment.clock.wallTime) { level, text in environment.log(level, text) }
        }
    }
}
