import Synchronization

/// Implements ``Disk/takeShortage()``. Any thread.
package final class ShortageRecorder: Sendable {
    private let newest = Mutex<DiskError?>(nil)

    package init() {}

    /// Runs a call that needs a descriptor or an inode, and records its failure if it gets none.
    package func watching<Value>(_ call: () throws(DiskError) -> Value) throws(DiskError) -> Value {
        do throws(DiskError) {
            return try call()
        } catch {
            if error.isShortage { newest.withLock { $0 = error } }
            throw error
        }
    }

    package func take() -> DiskError? { newest.withLock { $0.take() } }
}
