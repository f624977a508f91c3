/// A subscription's regular expression, in RE2's syntax. It must match a whole topic name, and takes time linear in the name's length.
/// Topic names consist of printable ASCII characters; a name with any other character matches no expression.
package struct TopicExpression: Hashable, Sendable {
    /// Why a text is not an expression, in words for the client that sent it.
    package struct Invalid: Error, Equatable, CustomStringConvertible {
        package let description: String
    }

    /// The longest text, in bytes.
    package static let maximumLength = 32_768
    /// The most instructions that an expression may compile to. A counted repetition takes a copy of its operand for each count.
    package static let maximumSize = 20_000

    package let text: String
    private let program: ExpressionProgram

    package init(_ text: String) throws(Invalid) {
        guard text.utf8.count <= Self.maximumLength else {
            throw Invalid(description: "the expression has \(text.utf8.count) bytes, and the limit is \(Self.maximumLength)")
        }
        var compiler = ExpressionCompiler(text)
        (self.text, program) = (text, try compiler.compile())
    }

    /// The number of instructions. One character of a name takes at most that many steps.
    package var size: Int { program.instructions.count }

    package func matches(_ name: String) -> Bool { !filter([name]).isEmpty }

    /// The names that match, in their order. This is much faster than matching them one by one.
    package func filter(_ names: some Sequence<String>) -> [String] {
        var automaton = ExpressionAutomaton(program)
        return names.filter { automaton.matches($0) }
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
