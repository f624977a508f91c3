import Environment
import GroupCoordinator

/// Copies committed offsets to the archive, as one small file per consumer group, for operators and for a cluster that is restored.
///
/// Files of groups that this cluster does not know are kept, because an earlier cluster may have left them for this one. The file of a
/// group that was deleted just as its coordinator failed is therefore kept too.
final class OffsetExporter: CoreService {
    private enum State {
        case waiting(until: Instant)
        case writing
    }

    /// The time between two rounds, and so the maximum age of a file while the store keeps up.
    private static let interval: Duration = .seconds(2)
    /// The longest wait after a failure.
    private static let backoffMax: Duration = .seconds(60)
    /// Files that are written in one round.
    private static let filesMax = 100

    private let context: CoreContext
    private var state = State.waiting(until: .origin)
    private var failures = 0
    /// Each round begins with another shard. Otherwise groups that commit all the time would starve the groups of later shards.
    private var round = 0

    init(_ context: CoreContext) { self.context = context }

    func turn(at now: Instant) -> Instant? {
        guard let store = context.environment.archive, case .waiting(let due) = state else { return nil }
        guard now >= due else { return due }
        let next = now + Self.interval
        let files = takeChangedFiles()
        guard !files.isEmpty else {
            state = .waiting(until: next)
            return next
        }
        state = .writing
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { _ in
            Self.write(files, to: store)
        } done: { [weak self] (left: (files: ArraySlice<OffsetFile>, failure: ObjectStoreError?)) in
            guard let self else { return }
            if let failure = left.failure {
                retry(left.files, after: failure)
            } else {
                failures = 0
                state = .waiting(until: files.count == Self.filesMax ? context.environment.clock.now : next)
            }
            context.wake()
        }
        return nil
    }

    private func takeChangedFiles() -> [OffsetFile] {
        var files: [OffsetFile] = []
        let shards = context.gateway.coordinators.all.filter(\.isLeading)
        round += 1
        let first = round % max(1, shards.count)
        for shard in shards[first...] + shards[..<first] where files.count < Self.filesMax {
            files += shard.logic.offsets.takeUncopied(atMost: Self.filesMax - files.count, shard.image)
        }
        return files
    }

    private func retry(_ files: ArraySlice<OffsetFile>, after failure: ObjectStoreError) {
        let gateway = context.gateway
        for file in files {
            // If the shard has another leader by now, that leader copies all groups anyway.
            if let group = gateway.metadata.shards?.group(for: file.group) {
                gateway.coordinators[group]?.logic.offsets.copyAgain(file.group)
            }
        }
        if failures == 0 { context.environment.log(.warning, "committed offsets cannot be copied into the archive: \(failure)") }
        failures += 1
        state = .waiting(until: context.environment.clock.now + min(Self.backoffMax, Self.interval * (1 << min(failures, 5))))
    }

    /// - Returns: the files that were not written, and the reason.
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
