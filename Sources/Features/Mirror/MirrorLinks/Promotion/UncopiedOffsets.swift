import ClusterMetadata
import Environment
import Gateway
import GroupCoordinator
import KafkaProtocol
import Mirror
import PeerCalls

/// Lowers committed offsets to the end of the copy, before and after a forced promotion.
///
/// A group may commit an offset that only the source has reached, such as the latest one. After the promotion new records get the offsets
/// below it, and the group would skip them.
struct UncopiedOffsets {
    let context: LinkContext
    let topics: [String]

    /// - Parameter done: gets what the operator must know, and whether all groups were checked.
    func lowerOnAllNodes(done: @escaping ([MirrorFinding], _ isComplete: Bool) -> Void) {
        guard !topics.isEmpty else { return done([], true) }
        context.askAll(LowerOffsetsCall(topics: topics), timeout: context.limits.requestTimeout) { parts in
            let groups: [String] = parts.flatMap(\.groups).sorted()
            let text = "these groups' committed offsets were past the copied records, and are now at their end: \(Phrase.list(groups))"
            done(groups.isEmpty ? [] : [MirrorFinding(.offsetsLowered, text)], context.coversAllGroups(parts.flatMap(\.shards)))
        }
    }

    static var checkedLate: MirrorFinding {
        let text = "some groups were checked only after the promotion: one whose offset new records had already reached has skipped them"
        return MirrorFinding(.offsetsCheckedLate, text, remedy: "If producers were running, see `martlet groups history`")
    }

    /// Covers the groups that this node coordinates. It reads the ends after the offsets, so a consumer's progress is never past them.
    func lowerHere(done: @escaping (LoweredOffsets) -> Void) {
        let image = context.image
        let linked: [LinkedTopic] = topics.compactMap { image.topics[$0].flatMap { LinkedTopic($0.id, in: image) } }
        MirroredGroupStore.read(nil, on: context.gateway) { store in
            context.progress(of: linked, timeout: context.limits.requestTimeout / 2) { progress in
                let isComplete = linked.allSatisfy { progress.of($0).allSatisfy { $0 != nil } }
                let changes = store.groups.inOrder.map { name, group in (name: name, offsets: Self.lowered(group, to: progress, in: image))
                }
                .filter { !$0.offsets.isEmpty }
                let codes = Collector<ErrorCode>(count: changes.count) { codes in
                    let lowered: [String] = zip(changes, codes).filter { $0.1.isNone }.map { $0.0.name }
                    done(LoweredOffsets(shards: isComplete && lowered.count == changes.count ? store.shards : [], groups: lowered))
                }
                for (position, change) in changes.enumerated() {
                    store.store(change.offsets, of: change.name, isShareGroup: false, replacesOwn: true) { codes.set(position, $0) }
                }
            }
        }
    }

    private static func lowered(_ group: LocalGroup, to progress: LinkProgress, in image: MetadataImage) -> CopiedOffsets {
        var lowered: CopiedOffsets = [:]
        for topic in group.offsets.topics {
            for entry in topic.partitions {
                guard let record = image.partition(topic.name, entry.partition), let report = progress[record.group],
                    entry.offset.offset > report.end
                else { continue }
                let end: Int64 = report.promotionOffset ?? report.end
                lowered[GroupPartition(topic: topic.name, partition: entry.partition)] = CopiedOffset(end, metadata: entry.offset.metadata)
            }
        }
        return lowered
    }
}
