/// Tiered storage, as a stopping server sees it. Any thread.
package protocol ArchiveFlushing: Sendable {
    /// Begins to upload everything that waits, or continues the flush with this id. Repeat it until no upload is waiting.
    func flush(_ id: Int64) -> (waiting: Int, failing: Int)
}
