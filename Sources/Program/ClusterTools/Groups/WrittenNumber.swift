/// Whole numbers as people and spreadsheets write them.
enum WrittenNumber {
    struct Problem: Error, CustomStringConvertible { var description: String }

    /// Accepts `3000`, `3000.0` (as pandas saves a column with gaps) and unambiguous thousands separators: `3 000`, `1,234,567`.
    static func read<Number: FixedWidthInteger & Sendable>(_ text: String, as _: Number.Type = Number.self) throws(Problem) -> Number {
        let digits = text.hasSuffix(".0") ? text.dropLast(2) : text[...]
        // A number with leading zeros may be the tail of a larger one: the row orders,0,3,000 has four columns if 3,000 is not quoted.
        if let number = Number(digits), digits.first != "0" || digits.count == 1 { return number }
        let groups = text.split(omittingEmptySubsequences: false) { ",.'\u{2019} \u{A0}\u{202F}".contains($0) }
        let isGrouped =
            groups.count > 1 && (1...3).contains(groups[0].count) && groups.dropFirst().allSatisfy { $0.count == 3 }
            && groups.joined().allSatisfy { $0.isASCII && $0.isNumber }
        if isGrouped, let number = Number(groups.joined()) {
            guard groups.count == 2, text.contains(",") || text.contains(".") else { return number }
            throw Problem(description: "\(text) may mean \(groups[0]) or \(number): write it without a thousands separator")
        }
        let scientific = text.uppercased().replacing(",", with: ".").split(separator: "E+")
        if scientific.count == 2, let power = Int(scientific[1]), Double(scientific[0]) != nil {
            let parts = scientific[0].split(separator: ".")
            // 5.012E+03 has all digits of 5012. 1.2E+12 has lost ten.
            if parts.count <= 2, (parts.count == 2 ? parts[1].count : 0) == power, let number = Number(parts.joined()) { return number }
            throw Problem(
                description: "\(text) has lost its last digits in a spreadsheet: format that column as whole numbers, and save it again")
        }
        throw Problem(description: "\(text.isEmpty ? "an empty value" : text) is not a whole number")
    }
}
