import Browsing

/// One page of a list, which is sorted as a whole before it is cut. The query's `sort` names a column, after a `-` for descending order.
struct SortedPage<Row> {
    let rows: [Row]
    let paging: Paging

    /// - Parameters:
    ///   - all: in the order that rows with equal keys keep.
    ///   - standard: the order if the query names none.
    init(_ all: [Row], _ query: ConsoleQuery, standard: String, columns: KeyValuePairs<String, (Row) -> SortKey>) throws(ConsoleProblem) {
        let sort = query["sort"] ?? standard
        guard let key = columns.first(where: { $0.key == query.sortColumn(standard: standard) })?.value else {
            throw ConsoleProblem(.badRequest, "sort=\(sort): expected one of \(columns.map(\.key).joined(separator: ", "))")
        }
        paging = try Paging(query, total: all.count, sort: sort)
        rows = paging.rows(of: SortKey.ranking(of: all.map(key), isDescending: sort.hasPrefix("-"))).map { all[$0] }
    }
}

extension SortKey {
    static func count(_ value: (some BinaryInteger)?) -> SortKey { .number(value.map { Int64(clamping: $0) }) }

    static func rate(_ rate: Throughput.Rate?) -> SortKey { .number(rate.flatMap { Int64(exactly: ($0.records * 1000).rounded()) }) }
}
