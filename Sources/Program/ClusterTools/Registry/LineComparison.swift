/// Two texts side by side. Unlike the standard library's `difference`, it bounds its work, because the console runs it inside a node.
package enum LineComparison {
    /// A line that was added has no `old`, and one that was removed has no `new`.
    package struct Row: Encodable, Equatable {
        package var old: String?
        package var new: String?
    }

    /// After this many steps, lines are paired by their position.
    private static let stepsMax = 300_000

    package static func rows(_ old: [String], _ new: [String]) -> [Row] {
        var rows: [Row] = []
        var left = 0
        var right = 0
        for match in matches(old, new) + [(old.count, new.count)] {
            while left < match.old || right < match.new {
                rows.append(Row(old: left < match.old ? old[left] : nil, new: right < match.new ? new[right] : nil))
                left += 1
                right += 1
            }
            if match.old < old.count { rows.append(Row(old: old[match.old], new: new[match.new])) }
            left = match.old + 1
            right = match.new + 1
        }
        return rows
    }

    /// The positions of a longest common subsequence, by Myers' algorithm.
    private static func matches(_ old: [String], _ new: [String]) -> [(old: Int, new: Int)] {
        // By the number of edits and of removals among them: the equal lines of `old` with which the furthest path ends.
        var paths: [[(run: Range<Int>, followsRemoval: Bool)]] = []
        var steps = 0
        while steps < stepsMax {
            let edits = paths.count
            let before = paths.last ?? []
            paths.append([])
            for removals in 0...edits where steps < stepsMax {
                let afterRemoval = removals > 0 ? before[removals - 1].run.upperBound + 1 : 0
                let start = max(afterRemoval, removals < edits ? before[removals].run.upperBound : 0)
                let shift = edits - 2 * removals
                var end = start
                while end < old.count, end + shift < new.count, old[end] == new[end + shift] { end += 1 }
                steps += 1 + end - start
                paths[edits].append((start..<end, removals > 0 && start == afterRemoval))
                guard end >= old.count, end + shift >= new.count else { continue }
                var found = [(old: Int, new: Int)]()
                var place = removals
                for (edits, level) in paths.enumerated().reversed() {
                    found += level[place].run.reversed().map { ($0, $0 + edits - 2 * place) }
                    if level[place].followsRemoval { place -= 1 }
                }
                return found.reversed()
            }
        }
        return []
    }
}
