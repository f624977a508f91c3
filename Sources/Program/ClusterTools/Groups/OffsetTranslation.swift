import DisplayText
package import KafkaClient
import KafkaProtocol

/// Translates the offsets of a file through the mapping that `scripts/copy-records` keeps in the cluster. It keeps only the results for
/// those offsets, however long the mapping is.
package struct OffsetTranslation {
    /// What has been copied to a partition from one topic.
    private struct Source {
        var cluster: String
        var end: Int64 = 0
        var translated: [Int64: Int64] = [:]
    }

    private static let advice = "To commit the offsets as they are, give --no-translate"

    private var clusterID: String?
    private var wanted: [TopicPartition: Set<Int64>] = [:]
    /// By the id of the source topic.
    private var sources: [TopicPartition: [String: Source]] = [:]
    /// Which offsets may point to other records, because they have no mapping or their cluster is unknown.
    package private(set) var warnings: [String] = []

    /// Translates nothing.
    package init() {}

    /// Reads the cluster's mapping.
    package init(of lines: [OffsetLine], _ client: KafkaClient) async throws(KafkaClientError) {
        for line in lines { wanted[line.place, default: []].insert(line.offset) }
        let names = Set(lines.map(\.topic))
        let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster(topics: names.sorted()) }
        clusterID = view.clusterID
        let ids = Dictionary(view.topics.map { ($0.name, $0.id.description) }) { first, _ in first }
        let existing = Set(view.topics.filter { !$0.partitions.isEmpty }.map(\.name))
        // These may be from another cluster.
        let foreign = lines.filter { ($0.cluster == nil || $0.cluster != view.clusterID) && existing.contains($0.topic) }
        do throws(KafkaClientError) {
            try await CopiedSpan.forEach(of: names, client) { span in
                // The spans of a deleted topic do not apply to a new topic of the same name.
                if span.targetTopicId == ids[span.topic] || span.targetTopicId == view.clusterID { add(span) }
            }
        } catch {
            // Without the permission, it is not even known whether there is a mapping.
            guard error.code == .topicAuthorizationFailed, foreign.allSatisfy({ $0.cluster == nil }) else {
                throw .invalid("cannot read the offset mapping of `copy-records`: \(error). \(Self.advice)")
            }
            if !foreign.isEmpty { warnings = ["no offset is translated, because you may not read topic \(CopiedSpan.topicName)"] }
            return
        }
        let unmapped = Set(foreign.map(\.place).filter { sources[$0] == nil }).sorted()
        if !unmapped.isEmpty {
            warnings.append(
                "the offsets of \(unmapped.abridged) are not translated, because `copy-records` has not copied these partitions. "
                    + "Offsets of another cluster are right only if it has the same records at the same offsets")
        }
        let isGuess = lines.contains { line in
            line.cluster == nil && sources[line.place]?.values.contains { $0.translated[line.offset] != line.offset } == true
        }
        if isGuess {
            warnings.append(
                "the file does not name its cluster, so its offsets are taken for those of the cluster that the records were copied from. "
                    + "If they are this cluster's own, give --no-translate")
        }
    }

    private mutating func add(_ span: CopiedSpan) {
        guard let offsets = wanted[span.place] else { return }
        var source = sources[span.place]?[span.sourceTopicId] ?? Source(cluster: span.sourceCluster)
        source.end = max(source.end, span.sourceEnd)
        for offset in offsets {
            // Where two spans meet, records of another producer may lie between them. The lower offset skips none of those.
            if let found = span.translate(offset) { source.translated[offset] = min(found, source.translated[offset] ?? found) }
        }
        sources[span.place, default: [:]][span.sourceTopicId] = source
    }

    /// - Throws: if the partition was copied, and the mapping does not say where the offset belongs.
    package func offset(for line: OffsetLine, of group: String) throws(KafkaClientError) -> Int64 {
        guard let all = sources[line.place] else { return line.offset }
        let matching = all.values.filter { line.cluster == nil || $0.cluster == line.cluster }
        if matching.isEmpty, line.cluster == clusterID { return line.offset }
        let what = "offset \(line.offset) of group \(group) in partition \(line.place) cannot be translated"
        guard let source = matching.first else {
            throw .invalid("\(what): it is from cluster \(line.cluster ?? ""), but the records were copied from another. \(Self.advice)")
        }
        guard matching.count == 1 else {
            throw .invalid("\(what): the records were copied from \(matching.count) topics. Use `reset-offsets --to-datetime`")
        }
        if let translated = source.translated[line.offset] { return translated }
        if line.offset > source.end {
            throw .invalid("\(what): the copy has only reached offset \(source.end). Run `copy-records` again. \(Self.advice)")
        }
        throw .invalid("\(what): the copy started at a later offset, so the group's unread records may be missing here. \(Self.advice)")
    }
}
