import Synchronization

/// The newest metadata image. The core that replays the log publishes it, and every core reads it. Readers keep a copy, and compare
/// ``version`` (one atomic load) to see whether it is current.
package final class MetadataCell: Sendable {
    private let image = Mutex(MetadataImage())
    private let newest = Atomic<UInt64>(0)

    package init() {}

    package var version: UInt64 { newest.load(ordering: .acquiring) }

    package var current: MetadataImage { image.withLock { $0 } }

    /// Reads a part of the newest image, which is much cheaper than a copy. `body` runs under the lock.
    package func read<Value: Sendable>(_ body: (MetadataImage) -> Value) -> Value { image.withLock { body($0) } }

    package func publish(_ next: MetadataImage) {
        image.withLock { $0 = next }
        newest.store(next.version, ordering: .releasing)
    }
}
