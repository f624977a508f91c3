/// Suggests corrections for a misspelt name.
package enum Spelling {
    /// - Returns: a suffix for an error message, such as `; did you mean num.partitions?`. Empty if no name is similar.
    package static func suggestion(for name: String, among known: [String]) -> String {
        let near = near(name, among: known)
        return near.isEmpty ? "" : "; did you mean \(near.joined(separator: ", "))?"
    }

    /// At most four similar names, the closest first. A name is similar if it differs only in case, punctuation, word order or a letter or
    /// two, or if it has the same beginning.
    package static func near(_ name: String, among known: [String]) -> [String] {
        let wanted = folded(name)
        // No known name is longer, and a comparison costs the product of the two lengths.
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

    /// The name's words, sorted. Drops `limits`, the prefix of Martlet's own limits, because Kafka's names for many limits lack it.
    private static func words(_ name: String) -> [Substring] {
        name.lowercased().split { ".-_".contains($0) }.filter { $0 != "limits" }.sorted()
    }

    private static func folded(_ name: String) -> [UInt8] {
        name.utf8.filter { UInt8(ascii: "a")...UInt8(ascii: "z") ~= $0 | 0x20 || UInt8(ascii: "0")...UInt8(ascii: "9") ~= $0 }.map {
            $0 | 0x20
        }
    }

    /// The edit distance: the number of substitutions, insertions, deletions and swaps of adjacent letters that turn one text into the
    /// other.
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
            beforeLast = last
            last = next
        }
        return last[other.count]
    }
}
