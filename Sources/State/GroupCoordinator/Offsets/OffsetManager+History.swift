package import Coordination
import Environment
package import KafkaMessages
import KafkaProtocol

extension OffsetManager {
    /// The kind of the last entry in a response, which has the group's current offsets. It is not stored.
    private static let currentKind: Int8 = -1

    /// Serves one group of an OffsetFetch with `IncludeHistory`, a Martlet extension. The response has the history, oldest entry first,
    /// instead of the usual topics. Below the feature level it has neither, and its retention time is -1.
    package func fetchHistory(
        of group: String, reply: @escaping Reply<OffsetFetchResponse.OffsetFetchResponseGroup>, _ decision: inout GroupDecision
    ) {
        var response = OffsetFetchResponse.OffsetFetchResponseGroup()
        response.groupId = group
        response.historyRetentionMs = state.settings.historyRetentionMilliseconds
        response.isHistoryShortOfMemory = history.isShortOfMemory
        do throws(EntryCodingError) {
            response.history = try HistoryPayload.unpack(state.image.history[group]?.entries ?? [], in: state.catalog)
            response.history.append(
                Self.currentEntry(offsetTable(of: group).withoutDeletedTopics(in: state.catalog), at: decision.wallTime))
        } catch {
            response.errorCode = .unknownServerError
            response.history = []
        }
        decision.respond(reply, response)
    }

    private static func currentEntry(_ table: OffsetTable, at now: WallTime) -> OffsetFetchResponse.HistoryEntry {
        var entry = OffsetFetchResponse.HistoryEntry()
        entry.kind = currentKind
        entry.timeMs = now.milliseconds
        entry.topics = table.topics.map { topic in
            var result = OffsetFetchResponse.HistoryTopic()
            result.name = topic.name
            result.partitions = topic.partitions.map { known in
                var partition = OffsetFetchResponse.HistoryPartition()
                partition.partitionIndex = known.partition
                partition.committedOffset = known.offset.offset
                partition.commitTimeMs = known.offset.committedAt.milliseconds
                return partition
            }
            return result
        }
        return entry
    }
}
