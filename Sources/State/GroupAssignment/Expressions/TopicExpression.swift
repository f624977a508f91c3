/// A subscription's regular expression, in RE2's syntax. It must match a whole topic name, and takes time linear in the name's length.
/// Topic names consist of printable ASCII characters; a name with any other character matches no expression.
package struct TopicExpression: Hashable, Sendable {
    /// Why a text is not an expression, in words for the client that sent it.
    package struct Invalid: Error, Equatable, CustomStringConvertible {
        package let description: String
    }

    package struct Search: Sendable {
        /// The names that match, in their order.
        package var matches: [String] = []
        /// The work that was done. A character of a name is one step if its state is cached, and else some hundreds or more.
        package var steps = 0
        /// False if the limit has ended the search before the last name.
        package var isComplete = true
    }

    /// The longest text, in bytes.
    package static let maximumLength = 32_768
    /// The most instructions that an expression may compile to. A counted repetition takes a copy of its operand for each count.
    package static let maximumSize = 20_000
    /// The most steps that the expressions of one group may take together, for all topics.
    package static let maximumSteps = 100_000_000

    package let text: String
    private let program: ExpressionProgram

    package init(_ text: String) throws(Invalid) {
        guard text.utf8.count <= Self.maximumLength else {
            throw Invalid(description: "the expression has \(text.utf8.count) bytes, and the limit is \(Self.maximumLength)")
        }
        var compiler = ExpressionCompiler(text)
        self.text = text
        program = try compiler.compile()
    }

    /// The number of instructions. At most that many run for one character of a name.
    package var size: Int { program.instructions.count }

    /// Matches the names in their order, and begins no further one after `stepsMax`. This is much faster than matching them one by one.
    package func search(_ names: some Sequence<String>, stepsMax: Int) -> Search {
        var automaton = ExpressionAutomaton(program)
        var search = Search()
        for name in names {
            search.isComplete = automaton.work < stepsMax
            guard search.isComplete else { break }
            if automaton.matches(name) { search.matches.append(name) }
        }
        search.steps = automaton.work
        return search
    }

    package static func == (left: Self, right: Self) -> Bool { left.text == right.text }

    package func hash(into hasher: inout Hasher) { hasher.combine(text) }
}

/// A nondeterministic automaton (Thompson, 1968). A name matches if a thread passes the last instruction at the name's end.
struct ExpressionProgram: Sendable {
    /// Distances are relative, so that the compiler can move and copy code.
    enum Instruction {
        /// Consumes a character of the set with this index.
        case consume(Int32)
        /// Continues both with the next instruction and at the distance.
        case fork(Int32)
        case jump(Int32)
        case require(Boundary)
    }

    enum Boundary { case start, end, word, notWord }

    var instructions: [Instruction] = []
    var sets: [ASCIISet] = []
}
