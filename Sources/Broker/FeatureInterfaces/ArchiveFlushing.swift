/// Tiered storage, as a stopping server sees it. Any thread.
package protocol ArchiveFlushing: Sendable {
    /// How much longer the node uploads nothing, at least, because its cluster has just started and may be a copy.
    var uploadsWaitFor: Duration { get }

    /// Begins to upload everything that waits, or continues the flush with this id. Repeat it until no upload is waiting.
    func flush(_ id: Int64) -> (waiting: Int, failing: Int)

    /// Notes in the archive that the whole cluster has stopped, so that neither its next start nor a restore waits for its heartbeat.
    /// - Parameter done: called on any thread, with the error if the store failed.
    func announceStop(done: @escaping @Sendable (String?) -> Void)
}
