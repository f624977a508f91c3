import Environment
import Synchronization

/// The lane's job.
extension Journal {
    /// Other nodes give up one that is silent for half of it.
    private static let slowSync: Duration = .seconds(1)

    /// Writes and syncs what waits, as much as one sync may carry, then tells the client; comes again if more waits.
    func flush() {
        let (batches, step, wantsProbe) = shared.withLock { shared in
            let batches = shared.take(bytesMax: limits.syncBytesMax)
            shared.meter.allow(bytes: batches.reduce(0) { $0 + $1.bytes })
            defer { (shared.erasureStep, shared.wantsProbe) = (nil, false) }
            return (batches, shared.erasureStep, shared.wantsProbe)
        }
        let flushed: Bool
        do throws(JournalError) {
            flushed = try writer.withLock { writer throws(JournalError) in
                let written = try writer.write(batches, erasing: step)
                if mutant == .answerBeforeSync { complete(batches) }
                if let written { try writer.sync(written, clock: clock) }
                return written != nil
            }
        } catch { return stop(error) }
        if mutant != .answerBeforeSync { complete(batches) }

        var probed = false
        do throws(JournalError) {
            if wantsProbe { probed = try writer.withLock { writer throws(JournalError) in try writer.probe() } }
        } catch { return stop(error) }

        let freeBytes: Int64?
        // If the disk cannot tell, the estimate stands; it will be asked again before anything is refused.
        do { freeBytes = try disk.freeBytes() } catch { freeBytes = nil }
        do throws(JournalError) {
            if let freeBytes { try writer.withLock { writer throws(JournalError) in try writer.noteFree(freeBytes) } }
        } catch { return stop(error) }
        let (statistics, wanted, prepared, erasure) = writer.withLock {
            ($0.statistics, $0.takeCheckpointNews(), $0.preparedBytes, $0.erasure.status)
        }
        let bytes = batches.reduce(0) { $0 + $1.bytes }
        let (more, sync) = shared.withLock { shared in
            shared.waitingBytes -= bytes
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

    /// Nothing completes ever after: whether the bytes are there is unknown, and a second sync could wrongly say yes.
    private func stop(_ error: JournalError) {
        let reason = error.description
        shared.withLock { shared in
            shared.stopped = reason
            shared.control.removeAll()
            shared.bulk.removeAll()
        }
        client.journalFailed(reason)
    }

    /// Tells the client, core by core in the order of their numbers, which batches are durable.
    private func complete(_ batches: [JournalBatch]) {
        var ids: [Int: [UInt64]] = [:]
        for batch in batches {
            if let id = batch.id { ids[batch.core, default: []].append(id) }
        }
        for (core, batches) in ids.sorted(by: { $0.key < $1.key }) { client.journaled(core: core, batches: batches) }
    }
}

extension Journal.Shared {
    /// So much is free on the disk. What waits will be written twice, here and in the files of its partition.
    /// - Parameter copied: what was written here just now, and will be there soon.
    mutating func noteFree(_ bytes: Int64, copying copied: Int = 0) { freeBytes = bytes - Int64(2 * waitingBytes + copied) }

    /// Takes the oldest control batches, then the oldest bulk ones, up to the limit; at least one of each kind that waits, so that neither a large batch
    /// nor a stream of control batches stops the rest.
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
