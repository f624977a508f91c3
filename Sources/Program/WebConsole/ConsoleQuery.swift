import ClusterTools

/// The query string of a request for a page.
struct ConsoleQuery: Sendable {
    let values: [String: String]

    subscript(key: String) -> String? { values[key] }

    func text(_ key: String) throws(ConsoleProblem) -> String {
        guard let value = values[key] else { throw ConsoleProblem(.badRequest, "the request lacks \(key)") }
        return value
    }

    func index(_ key: String) throws(ConsoleProblem) -> Int32? {
        guard let value = values[key] else { return nil }
        guard let number = Int32(value), number >= 0 else {
            throw ConsoleProblem(.badRequest, "\(key)=\(value): expected a whole number from 0 to \(Int32.max)")
        }
        return number
    }

    func number(_ key: String) throws(ConsoleProblem) -> Int64 {
        let value = try text(key)
        guard let number = Int64(value) else { throw ConsoleProblem(.badRequest, "\(key)=\(value): expected a whole number") }
        return number
    }

    /// In milliseconds since the epoch.
    func time(_ key: String) throws(ConsoleProblem) -> Int64 {
        let value = try text(key)
        guard case .timestamp(let time)? = StartPoint(argument: value) else {
            throw ConsoleProblem(.badRequest, "\(key)=\(value): expected a time such as 2026-11-22T10:00:00Z")
        }
        // Negative times have other meanings in ListOffsets.
        return max(0, time)
    }

    static func selection(_ text: String) throws(ConsoleProblem) -> TopicSelection {
        guard let selection = TopicSelection(argument: text) else {
            throw ConsoleProblem(.badRequest, "\(text): expected TOPIC, or TOPIC:PARTITION,PARTITION")
        }
        return selection
    }

    /// The column that a list is sorted by, without the sign of the direction.
    func sortColumn(standard: String) -> String { String((values["sort"] ?? standard).trimmingPrefix("-")) }

    /// - Parameter allowed: the valid values. The first is the default.
    func choice(_ key: String, of allowed: String...) throws(ConsoleProblem) -> String {
        let value = values[key] ?? allowed[0]
        guard allowed.contains(value) else {
            throw ConsoleProblem(.badRequest, "\(key)=\(value): expected one of \(allowed.joined(separator: ", "))")
        }
        return value
    }
}

/// The part of a long list that is shown.
struct Paging: Encodable {
    let size = 50
    let total: Int
    /// Counted from 0. A request past the end gets the last page, because a list can shrink while it is viewed.
    let page: Int
    /// The order of the whole list, as ``SortedPage`` names it.
    let sort: String

    init(_ query: ConsoleQuery, total: Int, sort: String) throws(ConsoleProblem) {
        self.total = total
        self.sort = sort
        page = min(Int(try query.index("page") ?? 0), max(0, total - 1) / size)
    }

    func rows<Row>(of all: [Row]) -> [Row] { Array(all[(page * size)...].prefix(size)) }
}
