import Environment
import GroupCoordinator

// Committed offsets in the archive: a small file for each group, for people to read, and for a cluster that is made anew.
//
// What is there of groups that this cluster does not know stays: it is what an earlier cluster has left for this one. So the file of a group stays, too, that was deleted
// when its coordinator died.

struct OffsetCopying {
    var next = Instant.origin
    var isBusy = false
    var failures = 0
    /// Each round begins with another shard: groups that commit all the time would else keep those of later shards out for ever.
    var round = 0

    /// So old are the files, if the store keeps up.
    static let interval: Duration = .seconds(2)
    /// The longest time between two attempts while it does not.
    static let pauseMax: Duration = .seconds(60)
    /// Files that are written one after the other before other groups are looked at.
    static let togetherMax = 100
}

extension NodeCore {
    /// - Returns: when it is to be looked at next; nil: there is no archive.
    func copyOffsets(at now: Instant) -> Instant? {
        guard let store = node.environment.archive else { return nil }
        guard now >= offsetCopying.next, !offsetCopying.isBusy else { return offsetCopying.isBusy ? nil : offsetCopying.next }
        offsetCopying.next = now + OffsetCopying.interval
        var files: [OffsetFile] = []
        let shards = gateway.coordinators.all.filter(\.isLeading)
        offsetCopying.round += 1
        let first = offsetCopying.round % max(1, shards.count)
        for shard in shards[first...] + shards[..<first] where files.count < OffsetCopying.togetherMax {
            files += shard.logic.offsets.takeUncopied(atMost: OffsetCopying.togetherMax - files.count, shard.image)
        }
        guard !files.isEmpty else { return offsetCopying.next }
        offsetCopying.isBusy = true
        gateway.offCore(on: node.environment.archivingLane) { [files] _ in
            Self.write(files, to: store)
        } done: { [weak self] (left: (files: ArraySlice<OffsetFile>, failure: ObjectStoreError?)) in
            self?.copied(allBut: left.files, left.failure, isMore: files.count == OffsetCopying.togetherMax)
        }
        return nil
    }

    private func copied(allBut files: ArraySlice<OffsetFile>, _ failure: ObjectStoreError?, isMore: Bool) {
        offsetCopying.isBusy = false
        let now = node.environment.clock.now
        if let failure {
            for file in files {
                // Whoever leads by now begins with all groups.
                if let group = gateway.metadata.shards?.group(for: file.group) {
                    gateway.coordinators[group]?.logic.offsets.copyAgain(file.group)
                }
            }
            if offsetCopying.failures == 0 {
                node.environment.log(.warning, "committed offsets cannot be copied into the archive: \(failure)")
            }
            offsetCopying.failures += 1
            offsetCopying.next = now + min(OffsetCopying.pauseMax, OffsetCopying.interval * (1 << min(offsetCopying.failures, 5)))
        } else {
            offsetCopying.failures = 0
            if isMore { offsetCopying.next = now }
        }
        node.environment.cores.wake(core: index)
    }

    /// - Returns: those that are not written, and why.
    private static func write(
        _ files: [OffsetFile], to store: any ObjectStore
    ) -> (files: ArraySlice<OffsetFile>, failure: ObjectStoreError?) {
        for (index, file) in files.enumerated() {
            do throws(ObjectStoreError) {
                if file.offsets.isEmpty { try store.remove(file.name) } else { try store.replace(file.name, file.content) }
            } catch {
                return (files[index...], error)
            }
        }
        return ([], nil)
    }
}
