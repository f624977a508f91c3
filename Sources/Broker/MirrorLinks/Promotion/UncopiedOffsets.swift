import ClusterMetadata
import Environment
import Gateway
import GroupCoordinator
import KafkaProtocol
import Mirror
import PeerCalls

/// Lowers committed offsets to the end of the copy, before a forced promotion.
///
/// A group may commit an offset that only the source has reached, such as the latest one. After the promotion new records get the offsets
/// below it, and the group would skip them.
struct UncopiedOffsets {
    let context: LinkContext
    let topics: [String]

    /// - Parameter done: gets what the operator must know.
    func lowerOnAllNodes(done: @escaping ([MirrorFinding]) -> Void) {
        guard !topics.isEmpty else { return done([]) }
        context.askAll(LowerOffsetsCall(topics: topics), timeout: context.limits.requestTimeout) { parts in
            var findings: [MirrorFinding] = []
            let groups: [String] = parts.flatMap(\.groups).sorted()
            if !groups.isEmpty {
                let text = "these groups were past the copied records, and now continue at their end: \(Phrase.list(groups))"
                findings.append(MirrorFinding(.warning, "offsets-lowered", text))
            }
            if !Set(parts.flatMap(\.shards)).isSuperset(of: context.image.shards?.groups ?? []) {
                let text = "not all groups could be checked, and one that has committed past the copied records would skip new ones"
                let remedy = "Before producers start, compare the offsets in `martlet groups describe` with the log ends"
                findings.append(MirrorFinding(.warning, "offsets-unchecked", text, remedy: remedy))
            }
            done(findings)
        }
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
                guard let record = image.partition(topic.name, entry.partition), let end = progress[record.group]?.end,
                    entry.offset.offset > end
                else { continue }
                lowered[GroupPartition(topic: topic.name, partition: entry.partition)] = CopiedOffset(end, metadata: entry.offset.metadata)
            }
        }
        return lowered
    }
}
