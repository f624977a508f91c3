import Environment
import Synchronization

/// The job that runs on the journal's worker thread.
extension Journal {
    /// A sync this long is reported. Other nodes consider a node down after half this time without hearing from it.
    private static let slowSync: Duration = .seconds(1)

    /// Writes and syncs the waiting batches, up to `syncBytesMax`, then notifies the client. Reschedules itself if more work is waiting.
    func flush() {
        let (batches, step, wantsProbe, offline) = shared.withLock { shared in
            let batches = shared.take(bytesMax: limits.syncBytesMax)
            shared.meter.allow(bytes: batches.reduce(0) { $0 + $1.bytes })
            defer {
                shared.erasureStep = nil
                shared.wantsProbe = false
            }
            return (batches, shared.erasureStep, shared.wantsProbe, shared.offline)
        }
        let bytes = batches.reduce(0) { $0 + $1.bytes }
        let start = clock?.now
        let flushed: Bool
        do throws(JournalError) {
            flushed = try writer.withLock { writer throws(JournalError) in
                writer.index.offline = offline
                let couldLink = writer.bypass.linkFailure == nil
                let written = try writer.write(batches, erasing: step, clock: clock)
                if couldLink, let failure = writer.bypass.linkFailure { client.linkFailed(failure.description) }
                if let written { try writer.sync(written, clock: clock) }
                if let start, let clock { writer.bypass.noteFlush(bytes: bytes, from: start, to: clock.now) }
                return written != nil
            }
        } catch { return stop(error) }
        complete(batches)

        var probed = false
        do throws(JournalError) {
            if wantsProbe { probed = try writer.withLock { writer throws(JournalError) in try writer.probe() } }
        } catch { return stop(error) }

        let freeBytes: Int64?
        // On failure keep the estimate. The disk is queried again before any batch is rejected.
        do { freeBytes = try disk.freeBytes() } catch { freeBytes = nil }
        do throws(JournalError) {
            if let freeBytes { try writer.withLock { writer throws(JournalError) in try writer.noteFree(freeBytes) } }
        } catch { return stop(error) }
        let (statistics, wanted, prepared, erasure) = writer.withLock {
            ($0.statistics, $0.takeWantedCheckpoints(), $0.preparedBytes, $0.erasure.status)
        }
        let (more, sync) = shared.withLock { shared in
            shared.waitingBytes -= bytes
            invariant(shared.waitingBytes >= 0, "a journal batch must be flushed only once")
            let sync = Duration.nanoseconds(statistics.syncs.sum - shared.statistics.syncs.sum)
            shared.statistics = statistics
            shared.preparedBytes = prepared
            if let freeBytes { shared.noteFree(freeBytes, copying: bytes) }
            shared.erasure = erasure
            shared.meter.end(at: clock?.now, flushed: flushed, probed: probed)
            shared.scheduled = false
            return (shared.hasWork && shared.schedule(clock), sync)
        }
        if sync >= Self.slowSync { client.syncWasSlow(sync) }
        if more { lane.run { self.flush() } }
        if !wanted.isEmpty { client.checkpointWanted(wanted) }
    }

    /// Stops the journal permanently. It is unknown whether the bytes are on disk, and a second sync could falsely report success.
    private func stop(_ error: JournalError) {
        let reason = error.description
        shared.withLock { shared in
            shared.stopped = reason
            shared.control.removeAll()
            shared.bulk.removeAll()
        }
        client.journalFailed(reason)
    }

    /// Reports the durable batches to the client, with one call per core in ascending order.
    private func complete(_ batches: [JournalBatch]) {
        var idsByCore: [[UInt64]] = []
        for batch in batches {
            guard let id = batch.id else { continue }
            if idsByCore.count <= batch.core { idsByCore += repeatElement([], count: batch.core + 1 - idsByCore.count) }
            idsByCore[batch.core].append(id)
        }
        for (core, ids) in idsByCore.enumerated() where !ids.isEmpty { client.journaled(core: core, batches: ids) }
    }
}

extension Journal.Shared {
    /// Updates the estimate of free space. Waiting bytes count twice: they go to the journal and then to their partition's files.
    /// - Parameter copied: bytes just written to the journal that have yet to reach the partitions' files.
    mutating func noteFree(_ bytes: Int64, copying copied: Int = 0) { freeBytes = bytes - Int64(2 * waitingBytes + copied) }

    /// Takes the oldest control batches, then the oldest bulk batches, up to the limit. It takes at least one of each priority, so that
    /// neither a large batch nor a stream of control batches blocks the others.
    mutating func take(bytesMax: Int) -> [JournalBatch] {
        var bytes = 0
        func fitting(_ batches: [JournalBatch]) -> Int {
            var count = 0
            for batch in batches {
                if count > 0, bytes + batch.bytes > bytesMax { break }
                bytes += batch.bytes
                count += 1
            }
            return count
        }
        let controlCount = fitting(control)
        let bulkCount = fitting(bulk)
        let taken = Array(control[..<controlCount]) + Array(bulk[..<bulkCount])
        control.removeFirst(controlCount)
        bulk.removeFirst(bulkCount)
        return taken
    }
}
