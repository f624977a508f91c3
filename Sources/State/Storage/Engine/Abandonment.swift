import Synchronization

/// Signals to other threads that nobody waits for a result any more.
package final class Abandonment: Sendable {
    private let flag = Atomic(false)

    package init() {}

    package var isSet: Bool { flag.load(ordering: .relaxed) }

    package func set() { flag.store(true, ordering: .relaxed) }
}
