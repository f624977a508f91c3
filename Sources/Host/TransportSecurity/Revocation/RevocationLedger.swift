/// The newest revocation list of each series that a node has seen. A list only ever gives way to its successor, so a file that is outdated
/// or incomplete admits nobody again.
struct RevocationLedger {
    /// The lists in force.
    private(set) var lists: [RevocationList]
    /// The lists that would cut the node off. They are remembered for a restart, after which the other nodes' certificates are unknown.
    private(set) var withheld: [RevocationList]

    init(lists: [RevocationList] = [], withheld: [RevocationList] = []) {
        self.lists = lists
        self.withheld = withheld
    }

    /// Puts the lists of the node's files into force, as far as they pass.
    /// - Parameter objection: why the node cannot work with these lists; nil if it can. It also learns whether it has objected before.
    /// - Returns: what is wrong with the files.
    mutating func merge(_ offered: [RevocationList], objection: ([RevocationList], _ wasWithheld: Bool) -> String?) -> [String] {
        var faults: [String] = []
        let previouslyWithheld = withheld
        withheld = []
        // Shares the objects, so that later comparisons need not read their bytes.
        lists = lists.map { list in offered.first { $0 == list } ?? list }
        let newestFirst = offered.sorted { $0.thisUpdate > $1.thisUpdate }
        for list in newestFirst.filter({ !$0.isDelta }) + newestFirst.filter(\.isDelta) {
            let earlier = lists.filter { $0.isOfSeries(of: list) && !offered.contains($0) }
            if let newer = earlier.first(where: { $0.isNewer(than: list) }) {
                faults.append("\(list.name) (\(list.version)) is older than the one in use (\(newer.version))")
                continue
            }
            // A delta on a later base omits what that base has taken over.
            let isComplete = !list.isDelta || lists.contains { $0.isBase(of: list) }
            let replaced = earlier.filter { isComplete || $0.baseNumber == list.baseNumber }
            let candidate = lists.filter { !replaced.contains($0) && $0 != list } + [list]
            if !lists.contains(list), let cause = objection(candidate, previouslyWithheld.contains { $0.isOfSeries(of: list) }) {
                faults.append("\(list.name) (\(list.version)) is not used, because \(cause)")
                withheld.append(list)
                continue
            }
            if !lists.contains(list) || !replaced.isEmpty { lists = candidate }
        }
        lists = lists.filter { delta in offered.contains(delta) || !lists.contains { $0.includes(delta: delta) } }
        for delta in offered where delta.isDelta && !lists.contains(where: { $0.isBase(of: delta) }) {
            faults.append("\(delta.name) (\(delta.version)) lacks the complete list that it adds to")
        }
        return faults
    }

    /// The lists in force that revoke something, and of which the files have no version.
    func missing(from offered: [RevocationList]) -> [RevocationList] {
        lists.filter { list in list.count > 0 && !offered.contains { $0.hasScope(of: list) && $0.isDelta == list.isDelta } }
    }
}
