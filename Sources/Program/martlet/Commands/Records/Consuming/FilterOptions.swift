import ArgumentParser
import Browsing
import RecordFormats

/// The web console's filters, as options of `consume`.
struct FilterOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Only records whose key, value or headers contain this text, in any case.", valueName: "text"))
    var contains: [String] = []

    @Option(help: "Only records with exactly this key.") var key: [String] = []

    @Option(help: ArgumentHelp("Only records that have this header, or have it with this value.", valueName: "name[=value]"))
    var header: [String] = []

    @Option(help: ArgumentHelp("Only values whose JSON meets this condition, such as 'user.id=42 && total>100'.", valueName: "condition"))
    var field: [String] = []

    func validate() throws {
        for (values, option) in [(contains, "--contains"), (key, "--key"), (header, "--header")] {
            try requireSingleValue(values, of: option)
        }
        if field.count > 1 { throw ValidationError("--field is given more than once: join the conditions with && or ||") }
        _ = try filter()
    }

    var isEmpty: Bool { contains.isEmpty && key.isEmpty && header.isEmpty && field.isEmpty }

    /// Nil without a filter.
    func selector(_ decoding: DecodingOptions, commits: Bool) throws -> RecordSelector? {
        if isEmpty { return nil }
        return RecordSelector(
            try filter(), keyFormat: decoding.keyFormat ?? .auto, valueFormat: decoding.valueFormat ?? .auto, skipsUndecoded: !commits)
    }

    private func filter() throws -> RecordFilter {
        do {
            return try RecordFilter(contains: contains.first, key: key.first, header: header.first, field: field.first)
        } catch {
            throw ValidationError("--field: \(error)")
        }
    }
}
