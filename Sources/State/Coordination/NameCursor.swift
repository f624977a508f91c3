package import KafkaProtocol

/// The position of a scan that visits a table over several turns, in order of name. The table may change in between: the scan visits each
/// name that is in the table throughout, once.
package struct NameCursor {
    /// The names that a scan visits in one turn, or fewer if they are large.
    package static let stepsPerTurn = 500

    private var last: String?

    package init() {}

    /// The name that is due; nil at the end.
    package func peek<Value>(in table: SortedNameTable<Value>) -> String? { table.name(after: last) }

    package mutating func pass(_ name: String) { last = name }

    /// Passes the name that is due, and returns it; nil at the end.
    package mutating func next<Value>(in table: SortedNameTable<Value>) -> String? {
        guard let name = peek(in: table) else { return nil }
        pass(name)
        return name
    }
}
