import Browsing
import ClusterTools
import KafkaClient
import RecordFormats

/// Turns the query of the records tab into a search, and runs it.
struct RecordPages {
    let client: KafkaClient
    let guest: WebConsole.Guest
    let query: ConsoleQuery

    /// The most partitions that one search reads. The offsets of all of them must fit into the URL of the next page.
    private static let partitionsMax = 500
    /// The size limit of a key or value that is requested in full. A longer one is still truncated.
    private static let wholeBytesMax = 8 << 20
    /// The largest integer that JavaScript reads exactly.
    private static let positionMax: Int64 = 1 << 53 - 1

    func page() async throws -> RecordSearch.Page {
        if let cause = guest.noRecords { throw ConsoleProblem(.forbidden, cause) }
        let topic = try await client.topic(query.text("name"))
        let places = (try query.index("partition").map { [$0] } ?? topic.partitions.map(\.index)).map { TopicPartition(topic.name, $0) }
        guard places.count <= Self.partitionsMax else {
            throw ConsoleProblem(.badRequest, "at most \(Self.partitionsMax) partitions can be read at once: choose one")
        }
        let from = try query.choice("from", of: "newest", "live", "oldest", "offset", "time")
        var search = RecordSearch(topic.name, client)
        search.isBackwards = from == "newest" || from == "live"
        search.filter = try filter()
        search.decoder = PageDecoder(topic: topic.name, registry: guest.schemas(client))
        search.decoder.keyFormat = try format("keyFormat")
        search.decoder.valueFormat = try format("valueFormat")
        if query["whole"] != nil {
            search.count = 1
            search.shownBytesMax = Self.wholeBytesMax
        }
        var lookup = AvailableOffsets(client)
        let starts = try await lookup.offsets(of: .earliest, in: places)
        let ends = try await lookup.offsets(of: .latest, in: places)
        let positions = try await positions(from, in: places, &lookup)
        let outage = PartitionOutage(of: lookup)
        if let outage, lookup.unavailable.count == places.count { throw outage }
        let ranges = try zip(places, positions).map { place, position in
            if lookup.unavailable[place] != nil {
                // The next page keeps the position, in case the partition is back by then.
                let kept = min(max(position, 0), Self.positionMax)
                return (partition: place.partition, offsets: kept..<kept)
            }
            guard let start = starts[place], let end = ends[place], start <= end else {
                throw ConsoleProblem(.notFound, "there is no partition \(place): the topic has \(topic.partitions.count)")
            }
            let edge = min(max(position, start), end)
            return (partition: place.partition, offsets: search.isBackwards ? start..<edge : edge..<end)
        }
        var page = try await search.page(of: ranges)
        if let outage { page.notes.append("records are missing: \(outage)") }
        return page
    }

    private func filter() throws -> RecordFilter {
        do {
            return try RecordFilter(contains: query["search"], key: query["key"], header: query["header"], field: query["field"])
        } catch {
            throw ConsoleProblem(.badRequest, "the JSON field filter is not valid: \(error)")
        }
    }

    private func format(_ key: String) throws -> FieldFormat {
        guard let format = FieldFormat(rawValue: query[key] ?? "auto") else {
            throw ConsoleProblem(.badRequest, "\(key): expected one of \(FieldFormat.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        return format
    }

    /// The offset at which the search starts in each partition. It may be out of range.
    private func positions(_ from: String, in places: [TopicPartition], _ lookup: inout AvailableOffsets) async throws -> [Int64] {
        if let next = query["next"] {
            let offsets = next.split(separator: "_").compactMap { Int64($0) }
            guard offsets.count == places.count else {
                throw ConsoleProblem(
                    .badRequest, "next: expected an offset for each of \(places.count) partitions; begin with the first page")
            }
            return offsets
        }
        switch from {
        case "oldest": return places.map { _ in 0 }
        case "offset": return Array(repeating: try query.number("at"), count: places.count)
        case "time":
            let found = try await lookup.offsets(of: .timestamp(query.time("at")), in: places)
            return places.map { place in found[place].flatMap { $0 >= 0 ? $0 : nil } ?? .max }
        default: return places.map { _ in .max }
        }
    }
}
