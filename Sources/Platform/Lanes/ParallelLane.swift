public import Environment
import Synchronization

/// A pool of worker threads that assigns jobs round-robin. Disks and object stores can serve several requests concurrently.
public final class ParallelLane: Lane {
    private let lanes: [ThreadLane]
    private let next = Atomic<Int>(0)

    public init(name: String, threads: Int) { lanes = (0..<threads).map { ThreadLane(name: "\(name)-\($0)") } }

    public func run(_ job: @escaping @Sendable () -> Void) {
        lanes[(next.wrappingAdd(1, ordering: .relaxed).oldValue & .max) % lanes.count].run(job)
    }
}
