/// Finds what somebody may have meant who wrote a name that does not exist.
package enum Spelling {
    /// - Returns: to be added to a sentence: `; did you mean num.partitions?`, or nothing.
    package static func suggestion(for name: String, among known: [String]) -> String {
        let near = near(name, among: known)
        return near.isEmpty ? "" : "; did you mean \(near.joined(separator: ", "))?"
    }

    /// The four nearest names at most, the nearest first: those that differ only in case, punctuation and the order of words, or in a letter or two, or that
    /// begin alike.
    static func near(_ name: String, among known: [String]) -> [String] {
        let wanted = folded(name)
        // Nothing that is known is longer, and comparing costs the product of the lengths.
        guard (3...100).contains(wanted.count) else { return [] }
        let words = words(name)
        if words.count > 1, let same = known.first(where: { self.words($0) == words }) { return [same] }
        var found: [(name: String, distance: Int)] = []
        for candidate in known {
            let other = folded(candidate)
            let distance = distance(wanted, other)
            if distance <= max(1, wanted.count / 6) {
                found.append((candidate, distance))
            } else if candidate.hasPrefix(name + ".") {
                found.append((candidate, wanted.count + distance))
            } else if wanted.count >= 4, other.starts(with: wanted) || (other.count >= 4 && wanted.starts(with: other)) {
                found.append((candidate, wanted.count + distance))
            }
        }
        if let same = found.first(where: { $0.distance == 0 }) { return [same.name] }
        return found.sorted { ($0.distance, $0.name) < ($1.distance, $1.name) }.prefix(4).map(\.name)
    }

    /// In order, and without the `limits` before Martlet's own: Kafka has names for many limits.
    private static func words(_ name: String) -> [Substring] {
        name.lowercased().split { ".-_".contains($0) }.filter { $0 != "limits" }.sorted()
    }

    private static func folded(_ name: String) -> [UInt8] {
        name.utf8.filter { UInt8(ascii: "a")...UInt8(ascii: "z") ~= $0 | 0x20 || UInt8(ascii: "0")...UInt8(ascii: "9") ~= $0 }.map {
            $0 | 0x20
        }
    }

    /// How many letters must be changed, added, removed or exchanged with their neighbour to make one text the other.
    static func distance(_ one: [UInt8], _ other: [UInt8]) -> Int {
        var beforeLast: [Int] = []
        var last = Array(0...other.count)
        for (row, letter) in one.enumerated() {
            var next = [row + 1]
            for (column, otherLetter) in other.enumerated() {
                var least = min(last[column + 1] + 1, next[column] + 1, last[column] + (letter == otherLetter ? 0 : 1))
                if row > 0, column > 0, letter == other[column - 1], one[row - 1] == otherLetter {
                    least = min(least, beforeLast[column - 1] + 1)
                }
                next.append(least)
            }
            (beforeLast, last) = (last, next)
        }
        return last[other.count]
    }
}
