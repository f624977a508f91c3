package import KafkaClient

/// Warns when the offset history cannot undo a change of a group's offsets. It never prevents the change, and says nothing about a server
/// that keeps no history.
package struct UndoCheck {
    private let group: String
    /// Nil if the server keeps no history, or if it is turned off.
    private let before: Result<OffsetTimeline?, KafkaClientError>

    /// Call this before the change.
    package init(of group: String, _ client: KafkaClient) async {
        self.group = group
        do throws(KafkaClientError) {
            before = .success(try await OffsetTimeline.read(group, client).flatMap { $0.retentionMs > 0 ? $0 : nil })
        } catch {
            before = .failure(error)
        }
    }

    /// The warning before a reset, if any.
    package var resetWarning: String? {
        do throws(KafkaClientError) {
            guard let timeline = try before.get(), timeline.isShortOfMemory else { return nil }
            return "`undo-reset` may not be able to undo this: \(timeline.limitWords). `martlet groups export` saves the offsets"
        } catch {
            return unchecked(error)
        }
    }

    /// Call this after the group was deleted.
    /// - Returns: nil if the history has the group's offsets. Otherwise a warning, and the lost offsets as `TOPIC,PARTITION,OFFSET`.
    package func deletionWarning(_ client: KafkaClient) async -> (text: String, offsets: [String])? {
        do throws(KafkaClientError) {
            guard let offsets = try before.get()?.current.offsets, !offsets.isEmpty else { return nil }
            let after = try await OffsetTimeline(of: group, client)
            let kept = Set(after.entries.last { $0.kind == .groupDeleted }?.partitions.map(\.place) ?? [])
            guard !kept.isSuperset(of: offsets.keys) else { return nil }
            return (
                "`undo-reset` cannot restore group \(group): the coordinator is short of memory, or the group has too many offsets",
                offsets.sorted { $0.key < $1.key }.map { "\($0.key.topic),\($0.key.partition),\($0.value)" }
            )
        } catch {
            return (unchecked(error), [])
        }
    }

    private func unchecked(_ error: KafkaClientError) -> String {
        "it is not known whether `undo-reset` can undo this, because reading the offset history of group \(group) failed: \(error)"
    }
}
